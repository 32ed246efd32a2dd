/** Tests that an option that is undefined behaves as if it were omitted. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'

const PACKAGES = new URL('../../packages/', import.meta.url)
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
  const reported = readdirSync(PACKAGES)
    .map((name) => new URL(`${name}/api/`, PACKAGES))
    .filter((directory) => existsSync(directory))
    .flatMap((directory) => readdirSync(directory).map((file) => new URL(file, directory)))
    .filter(({ pathname }) => pathname.endsWith('.api.md'))
    .flatMap((report) => [...readFileSync(report, 'utf8').matchAll(PROPERTY)])
    .map(([, name = '']) => name)
  if (reported.length === 0) throw new Error('the API reports list no properties: run pnpm api')
  return [...reported, ...NODE_TLS_OPTIONS].filter((name) => !NOT_OPTIONS.has(name))
}
