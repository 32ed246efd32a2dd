/** The files of `pnpm test:long`, by the ends of their paths: browsers, and long runs of processes. */
export const LONG_TESTS = ['.browser.test.ts']
