import { configDefaults, defineConfig } from 'vitest/config';
import { embedView } from './scripts/embed-view.ts';

/** Slow tests, such as the fault, hostile input and load tests. Only CI runs them, so that `npm test` stays quick. */
const ONLY_IN_CI = [
  'src/answer/render.property.test.ts',
  'src/redact/redact-answer.fuzz.test.ts',
  'test/canary/process.test.ts',
  'test/cli/completion.test.ts',
  'test/cli/look.test.ts',
  'test/faults/faults.test.ts',
  'test/faults/hanging-node.test.ts',
  'test/faults/identities.test.ts',
  'test/faults/odd-fields.test.ts',
  'test/faults/outages-over-mcp.test.ts',
  'test/fuzz/**',
  'test/http/attacks.test.ts',
  'test/http/limited-callers.test.ts',
  'test/http/load.test.ts',
  'test/http/own-tokens.test.ts',
  'test/packaging/package.test.ts',
  'test/clients/official-client.test.ts',
  'test/clients/soak.test.ts',
  'test/view/**',
];

export default defineConfig({
  plugins: [embedView()],
  test: {
    // Test files share imported modules, and each cleans up after itself.
    isolate: false,
    globalSetup: 'test/support/temporary-folder.ts',
    include: ['src/**/*.test.ts', 'packages/*/src/**/*.test.ts', 'test/**/*.test.ts'],
    exclude: [...configDefaults.exclude, ...(process.env['CI'] === undefined ? ONLY_IN_CI : [])],
    testTimeout: 30_000,
    hookTimeout: 30_000,
    pool: 'forks',
    // Use three workers even on a two-core machine, because some tests mostly wait for timeouts.
    maxWorkers: 3,
  },
});
