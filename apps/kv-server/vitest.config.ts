import { patience, shared } from '@coracle/tooling-vitest'
import { defaultExclude, defineProject } from 'vitest/config'

/** They need Chromium. */
const browserTests = process.env['BROWSER_TESTS'] ? [] : ['**/*.browser.test.ts']

export default defineProject({
  ...shared,
  test: { name: 'kv-server', ...patience, exclude: [...defaultExclude, ...browserTests] },
})
