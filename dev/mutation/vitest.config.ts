import { defineConfig } from 'vitest/config';

/** Runs only the fast tests of src/redact. The fuzz test, with 6,000 random answers, is too slow to run a thousand times. */
export default defineConfig({
  test: {
    isolate: false,
    include: ['src/redact/**/*.test.ts', 'test/security/redaction/*.test.ts'],
    exclude: ['**/*.fuzz.slow.test.ts'],
  },
});
