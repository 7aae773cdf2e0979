const MARKS_PER_LINE = 80;

/** Prints a mark for each test file. Vitest's own reporters print a line per file, a dot per test, or no progress at all. */
export default class ProgressReporter {
  #finishedFiles = 0;

  onTestModuleEnd(file) {
    this.#finishedFiles += 1;
    process.stdout.write(file.ok() ? '.' : 'x');
    if (this.#finishedFiles % MARKS_PER_LINE === 0) process.stdout.write('\n');
  }
}
