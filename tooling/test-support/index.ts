/** What the tests of several packages need. */
export { hasTerminals, isInstalled } from './programs.ts'
export { eventually, until } from './waiting.ts'
