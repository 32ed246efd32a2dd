/** Tests that an option that is undefined behaves as if it were omitted. */
import * as files from 'node:fs'

const PACKAGES = `${import.meta.dirname}/../../packages`
const PROPERTY = /^ +(?:readonly )?(\w+)\??:/gm
/** The options of `node:tls` that our options inherit. The API reports do not list them. */
const NODE_TLS_OPTIONS = [
  'allowPartialTrustChain',
  'ca',
  'cert',
  'ciphers',
  'crl',
  'ecdhCurve',
  'handshakeTimeout',
  'key',
  'maxVersion',
  'minVersion',
  'passphrase',
  'pfx',
  'secureContext',
  'sigalgs',
  'SNICallback',
]
/** These properties identify a promise or an AbortSignal that was passed in place of options. */
const NOT_OPTIONS = new Set(['then', 'aborted'])
/** These options reject an explicit undefined, because it would select other data. */
const SCOPES = /^(?:namespace|prefix|m(?:in|ax)(?:Mod|Create)Revision)$/

let unset: Readonly<Record<string, undefined>> | undefined

/**
 * Returns `options` with every other known option set to undefined. The names are those of all
 * properties in the API reports, so a new option is included as soon as it is public.
 */
export function withUndefined<const Options extends object>(
  options: Options = {} as Options,
): Options {
  unset ??= Object.fromEntries(listKnownOptions().map((name) => [name, undefined]))
  return { ...unset, ...options }
}

function listKnownOptions(): readonly string[] {
  const reported = files
    .readdirSync(PACKAGES)
    .map((name) => `${PACKAGES}/${name}/api`)
    .filter((directory) => files.existsSync(directory))
    .flatMap((directory) => files.readdirSync(directory).map((file) => `${directory}/${file}`))
    .filter((path) => path.endsWith('.api.md'))
    .flatMap((report) => [...files.readFileSync(report, 'utf8').matchAll(PROPERTY)])
    .map(([, name = '']) => name)
  if (reported.length === 0) throw new Error('the API reports list no properties: run pnpm api')
  return [...reported, ...NODE_TLS_OPTIONS].filter(
    (name) => !NOT_OPTIONS.has(name) && !SCOPES.test(name),
  )
}

/** Returns an object that has the same properties as getters of its class, which a spread drops. */
export function inherited<Options extends object>(options: Options): Options {
  const getters = Object.entries(options).map(([name, value]) => [name, { get: () => value }])
  return Object.create(Object.create(Object.prototype, Object.fromEntries(getters))) as Options
}
