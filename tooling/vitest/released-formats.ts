/**
 * Tests stored and wire formats against the output of past releases. A round trip alone would miss
 * a change that is made to both the writer and the reader.
 */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { gunzipSync, gzipSync } from 'node:zlib'
import { describe, expect, test } from 'vitest'

type Fixture = Record<string, { readonly sample: unknown; readonly output: unknown }>

const EXTENSION = '.json.gz'

/** Samples and outputs consist of JSON values, bytes and bigints. */
export interface Format<Sample, Output> {
  /** Use a different value for each field. A fixture keeps its own sample, so this one may change. */
  readonly sample?: Sample
  /** Omit it, and the sample, if the format is no longer written. Its fixtures are then only read. */
  write?(this: void, sample: Sample): Output | Promise<Output>
  /** Returns the sample from which the output was written. */
  read?(this: void, output: Output): unknown
  /**
   * Selects the deterministic part of the output, which must stay the same so that users can roll
   * back. Objects may gain fields. Defaults to the entire output, and `null` selects nothing.
   */
  readonly pinned?: ((output: Output) => unknown) | null
  /** The last release before a deliberate change to the writer. Its output is then only read. */
  readonly changedAfter?: string
}

export type Formats = Readonly<Record<string, Format<unknown, unknown>>>

/** Checks that the members of a format have matching types. */
export function format<Sample, Output>(definition: Format<Sample, Output>): Formats[string] {
  return definition as Formats[string]
}

/**
 * Defines tests for each fixture in the directory `released/formats` next to the test file. Under
 * `promise.js`, records the fixture of the new release instead.
 */
export function testReleasedFormats(testUrl: string, formats: Formats): void {
  const directory = new URL('released/formats/', testUrl)
  const version = process.env['CORACLE_PROMISE']
  if (version !== undefined) return record(directory, version, formats)

  const files = readdirSync(directory).filter((name) => name.endsWith(EXTENSION))
  if (files.length === 0)
    throw new Error(
      `${directory.pathname} has no fixture: run pnpm exec node tooling/tasks/promise.js`,
    )
  const outputOf = cachingWriter()
  for (const [name, { sample, write, read }] of Object.entries(formats)) {
    if (write === undefined || read === undefined) continue
    test(`this version reads its own ${name}`, async () => {
      expect(toPlain(await read(await outputOf(write, sample)))).toEqual(toPlain(sample))
    })
  }

  describe.each(files.map((name) => name.slice(0, -EXTENSION.length)))('release %s', (release) => {
    const json = gunzipSync(readFileSync(new URL(release + EXTENSION, directory))).toString()
    for (const [name, { sample, output }] of Object.entries(parse(json) as Fixture)) {
      const definition = formats[name]
      if (definition === undefined) throw new Error(`the released format "${name}" has no test`)
      const { write, read, pinned = (all: unknown) => all, changedAfter = '' } = definition
      if (read !== undefined)
        test(`this version reads the ${name}`, async () => {
          expect(toPlain(await read(output))).toEqual(toPlain(sample))
        })
      if (write === undefined) continue
      if (pinned !== null && release.localeCompare(changedAfter, 'en', { numeric: true }) > 0)
        test(`this version writes the same ${name}`, async () => {
          const current = toPlain(await pinned(await outputOf(write, sample)))
          expect([current]).toMatchObject([toPlain(await pinned(output))])
        })
    }
  })
}

function record(directory: URL, version: string, formats: Formats): void {
  const fixture: Fixture = {}
  const written = Object.entries(formats).filter(([, { write }]) => write !== undefined)
  test.each(written)('records the %s', async (name, { sample, write }) => {
    fixture[name] = { sample, output: await write?.(sample) }
    expect(fixture[name].output).toBeDefined()
    mkdirSync(directory, { recursive: true })
    writeFileSync(new URL(version + EXTENSION, directory), gzipSync(stringify(fixture)))
  })
}

/** Most releases have the same sample, so a writer usually has to run only once. */
function cachingWriter() {
  const outputs = new Map<unknown, { readonly sample: string; readonly output: string }>()
  return async (write: (sample: unknown) => unknown, value: unknown): Promise<unknown> => {
    const sample = stringify(value)
    const cached = outputs.get(write)
    const output = cached?.sample === sample ? cached.output : stringify(await write(value))
    outputs.set(write, { sample, output })
    return parse(output)
  }
}

function stringify(root: unknown): string {
  return JSON.stringify(root, function (this: Record<string, unknown>, key) {
    // The second argument would be the result of a Buffer's `toJSON`.
    const value = this[key]
    if (value instanceof Uint8Array) return { $hex: Buffer.from(value).toString('hex') }
    return typeof value === 'bigint' ? { $bigint: String(value) } : value
  })
}

function parse(json: string): unknown {
  return JSON.parse(json, (_, value: { $hex?: string; $bigint?: string } | null) => {
    if (value?.$hex !== undefined) return new Uint8Array(Buffer.from(value.$hex, 'hex'))
    return value?.$bigint === undefined ? value : BigInt(value.$bigint)
  })
}

/** Converts bytes to strings, which Vitest compares much faster. */
function toPlain(value: unknown): unknown {
  return JSON.parse(stringify(value))
}
