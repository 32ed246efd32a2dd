import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createContext, runInContext } from 'node:vm'
import { fileURLToPath } from 'node:url'
import { hasChromium, launchChromium } from '@coracle/tooling-test-support/browser'
import { build } from 'tsup'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { simulate } from '../src/index.ts'

const SEEDS = [3, 5]
const RUN = `simulateAll(${JSON.stringify(SEEDS)})`
const source = fileURLToPath(new URL('../src/index.ts', import.meta.url))
let folder = ''
let bundle = ''

/** Build a browser bundle. This fails if any code imports a Node.js module. */
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'coracle-browser-'))
  const entry = join(folder, 'entry.ts')
  await writeFile(
    entry,
    `import { simulate } from ${JSON.stringify(source)}
globalThis.simulateAll = async (seeds) => {
  const prints = []
  for (const seed of seeds) {
    const { violation, fingerprint } = await simulate({ seed })
    prints.push(violation === null ? fingerprint : violation.property)
  }
  return prints
}`,
  )
  await build({
    entry: { bundle: entry },
    outDir: folder,
    format: 'iife',
    platform: 'browser',
    noExternal: [/.*/],
    silent: true,
    config: false,
    esbuildOptions: (options) => {
      options.conditions = ['@coracle/source']
    },
  })
  bundle = await readFile(join(folder, 'bundle.global.js'), 'utf8')
})
afterAll(() => rm(folder, { recursive: true }))

async function runInBrowser(): Promise<unknown> {
  await using browser = await launchChromium()
  const page = await browser.newPage()
  await page.addScriptTag({ content: bundle })
  return await page.evaluate(RUN)
}

/** Runs the bundle in a VM context that has only standard web globals. */
function runInBareContext(): Promise<unknown> {
  const web = { TextEncoder, TextDecoder, MessageChannel, AbortController, AbortSignal, console }
  const context = createContext({ ...web })
  runInContext(bundle, context)
  return runInContext(RUN, context) as Promise<unknown>
}

async function fingerprintsHere(): Promise<readonly string[]> {
  const reports = await Promise.all(SEEDS.map((seed) => simulate({ seed })))
  return reports.map(({ fingerprint }) => fingerprint)
}

test('a simulation produces the same events without Node.js globals', async () => {
  expect(await runInBareContext()).toEqual(await fingerprintsHere())
})

test.runIf(hasChromium)(
  'a simulation produces the same events in Chromium as in Node.js',
  async () => {
    expect(await runInBrowser()).toEqual(await fingerprintsHere())
  },
)
