import { defineConfig } from 'vitest/config';
import { embedView } from './dev/build/embed-view.ts';

export default defineConfig({
  plugins: [embedView()],
  test: {
    // Test files share imported modules, and each cleans up after itself.
    isolate: false,
    globalSetup: 'test/support/temporary-folder.ts',
    include: ['src/**/*.test.ts', 'packages/*/src/**/*.test.ts', 'test/**/*.test.ts'],
    // These only end a test that hangs. Some take over a minute on a slow machine.
    testTimeout: 180_000,
    hookTimeout: 180_000,
    pool: 'forks',
    // Use three workers even on a two-core machine, because some tests mostly wait for timeouts.
    maxWorkers: 3,
  },
});
