import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

const hooks = new URL('dev/test/register-hooks.mjs', import.meta.url).href;
// This process needs them for `globalSetup`.
await import(hooks);

const tuning = new URL('dev/test/keep-v8-flags.mjs', import.meta.url).href;
const V8_FLAGS = [
  // In tests, V8 spends more time on inlining functions than that saves.
  '--no-turbo-inlining',
  // Code that one file has finished with would be compiled again for the next.
  '--no-flush-bytecode',
  // With 64 MiB for new objects, most of a simulated cluster is garbage before it has to be copied.
  '--min-semi-space-size=64',
  '--max-semi-space-size=64',
];

const ALL = ['{src,test,packages/*/src}/**/*.test.ts'];
/** Tests of load, paging, time-outs, whole clusters and whole processes, and the simulator's own. `npm test` runs all others. */
const SLOW = ['{src,test}/**/*.slow.test.ts', 'test/{e2e,faults,recorded}/**/*.test.ts', 'packages/*/src/**/*.test.ts'];

/** The slow tests that start the built program. */
const END_TO_END = ['test/e2e/**/*.test.ts', 'test/faults/outages-over-mcp.slow.test.ts', 'test/security/process.slow.test.ts'];

/** The files of each `--mode`. `end-to-end` and `in-process` share the slow tests. Without a mode, any test can be run. */
const FILES: Readonly<Record<string, { include: string[]; exclude: string[] }>> = {
  fast: { include: ALL, exclude: SLOW },
  'end-to-end': { include: END_TO_END, exclude: [] },
  'in-process': { include: SLOW, exclude: END_TO_END },
};

/** The files that `.ci/run` lists as the slowest. One that started last would keep a single worker busy for minutes. */
const LONGEST =
  /illness\/.*slow|\/(?:outages|next-lines|reach|random-mornings|every-call|asking-again|install|ill-backup-server|script-recipes|soak)\.slow|recorded\/answers\./;

/** Without the times of an earlier run, as in CI, Vitest starts the largest files first, and the longest are small. */
class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const isLong = ({ moduleId }: TestSpecification): boolean => LONGEST.test(moduleId);
    const sorted = await super.sort(files);
    return [...sorted.filter(isLong), ...sorted.filter((file) => !isLong(file))];
  }
}

export default defineConfig(({ mode }) => ({
  test: {
    // Node.js imports the files itself. Vite's runner is slower to load them, and to call from one to another.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    execArgv: ['--enable-source-maps', '--import', hooks, '--import', tuning, ...V8_FLAGS],
    // Test files share imported modules, and each cleans up after itself.
    isolate: false,
    // The view shows local time.
    env: { TZ: 'UTC' },
    globalSetup: 'test/support/temporary-folder.ts',
    setupFiles: 'test/support/setup.ts',
    ...(FILES[mode] ?? { include: ALL, exclude: [] }),
    // These only end a test that hangs. Some take several minutes on a busy machine.
    testTimeout: 480_000,
    hookTimeout: 480_000,
    expect: { poll: { timeout: 60_000 } },
    // The identity provider of the tests warns that it isn't set up for production.
    onConsoleLog: (text) => !text.includes('oidc-provider WARNING'),
    sequence: { sequencer: LongestFirst },
    pool: 'forks',
    // Each worker loads and compiles the whole program. A third pays only for the slow tests, many of which wait for time-outs.
    maxWorkers: mode === 'fast' ? 2 : 3,
  },
}));
