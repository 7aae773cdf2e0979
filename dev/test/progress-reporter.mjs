const MARKS_PER_LINE = 80;
const MAX_NAMED_FAILURES = 20;

/** Prints a mark for each test file. Vitest's own reporters print a line per file, a dot per test, or no progress at all. */
export default class ProgressReporter {
  #finishedFiles = 0;
  #failedTests = 0;

  /** Names a failure at once, so that it can be fixed while the other tests run. The details follow at the end. */
  onTestCaseResult(test) {
    const { state, errors } = test.result();
    if (state !== 'failed') return;
    this.#failedTests += 1;
    if (this.#failedTests > MAX_NAMED_FAILURES) return;
    process.stdout.write(`\nFailed: ${test.module.relativeModuleId} > ${test.fullName}\n  ${errors[0].message.split('\n')[0]}\n`);
  }

  onTestModuleEnd(file) {
    this.#finishedFiles += 1;
    process.stdout.write(file.ok() ? '.' : 'x');
    if (this.#finishedFiles % MARKS_PER_LINE === 0) process.stdout.write('\n');
  }
}
