/** API schema data for release 7.4. Wrapped in a module because the bundler doesn't rewrite dynamic imports of JSON. */
import facts from './facts/pve-7.4.json' with { type: 'json' };

export const unparsedFacts: unknown = facts;
