/** API schema data for release 9.3. Wrapped in a module because the bundler doesn't rewrite dynamic imports of JSON. */
import facts from './facts/pve-9.3.json' with { type: 'json' };

export const unparsedFacts: unknown = facts;
