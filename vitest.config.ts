import { defineConfig } from 'vitest/config';

const hooks = new URL('dev/test/register-hooks.mjs', import.meta.url).href;
// This process needs them for `globalSetup`.
await import(hooks);

const ALL = ['{src,test,packages/*/src}/**/*.test.ts'];
/** Tests of load, paging, time-outs, whole clusters and whole processes, and the simulator's own. `npm test` runs all others. */
const SLOW = ['{src,test}/**/*.slow.test.ts', 'test/{e2e,faults,recorded}/**/*.test.ts', 'packages/*/src/**/*.test.ts'];

// Without `--mode fast` or `--mode slow`, any test can be run.
export default defineConfig(({ mode }) => ({
  test: {
    // Node.js imports the files itself. Vite's runner is slower to load them, and to call from one to another.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    // In short tests, V8 spends more time on inlining functions than that saves.
    execArgv: ['--enable-source-maps', '--import', hooks, ...(mode === 'fast' ? ['--no-turbo-inlining'] : [])],
    // Test files share imported modules, and each cleans up after itself.
    isolate: false,
    // The view shows local time.
    env: { TZ: 'UTC' },
    globalSetup: 'test/support/temporary-folder.ts',
    include: mode === 'slow' ? SLOW : ALL,
    exclude: mode === 'fast' ? SLOW : [],
    // These only end a test that hangs. Some take several minutes on a busy machine.
    testTimeout: 480_000,
    hookTimeout: 480_000,
    expect: { poll: { timeout: 60_000 } },
    // The identity provider of the tests warns that it isn't set up for production.
    onConsoleLog: (text) => !text.includes('oidc-provider WARNING'),
    pool: 'forks',
    // Each worker loads and compiles the whole program. A third pays only for the slow tests, many of which wait for time-outs.
    maxWorkers: mode === 'fast' ? 2 : 3,
  },
}));
