/** Tests that startup errors mention the flag that caused them. */
import { afterAll, expect, test } from 'vitest'
import { howToChangePort } from '../../../src/member/listen/port-advice.ts'
import { loadAuthToken } from '../../../src/member/config/auth-token.ts'
import { resolveConfig, type ServerConfig } from '../../../src/member/config/config.ts'
import { parseCommandLine } from '../../../src/member/flags/parse.ts'
import { explain } from '../../../src/base/log/explain.ts'
import { createLog } from '../../../src/base/log/log.ts'
import { checkPublishable } from '../../../src/member/start/publish.ts'
import { openSecurity } from '../../../src/member/tls/security.ts'
import { Authority } from '../../support/authority.ts'

const authority = new Authority()
afterAll(() => authority[Symbol.dispose]())
const { certFile, keyFile } = authority.issue()
const junk = authority.write('junk', 'junk')

function resolve(flags: readonly string[]): ServerConfig {
  const line = parseCommandLine(flags, {})
  if (line.type !== 'run') throw new Error(line.type)
  return resolveConfig(line.settings)
}

async function prepare(flag: string): Promise<void> {
  const config = resolve([
    '--listen-client-urls=https://127.0.0.1:2379',
    '--advertise-client-urls=https://127.0.0.1:2379',
    ...['--', '--peer-', '--peer-client-'].flatMap((prefix) => [
      `${prefix}cert-file=${certFile}`,
      `${prefix}key-file=${keyFile}`,
    ]),
    '--tls-min-version=TLS1.3',
    flag,
  ])
  using _ = await openSecurity(config, createLog('fatal', { write() {} }))
  await loadAuthToken(config.authToken)
  checkPublishable(config)
}

test.each([
  ...['--', '--peer-'].flatMap((prefix) =>
    ['cert-file', 'key-file', 'trusted-ca-file'].map((name) => [prefix + name, junk]),
  ),
  ['--client-crl-file', junk],
  ['--peer-crl-file', junk],
  ['--peer-client-key-file', junk],
  ['--tls-max-version', 'TLS1.2'],
  ['--cipher-suites', 'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256'],
  ['--auth-token', `jwt,sign-method=RS256,priv-key=${keyFile}`],
  ['--max-request-bytes', '10'],
])('the error for an invalid %s value mentions the flag', async (flag, value) => {
  expect(await prepare(`${flag}=${value}`).then(() => 'no error', explain)).toContain(flag)
})

test.each([
  ['EADDRINUSE', 2381, '--listen-metrics-urls'],
  ['EADDRNOTAVAIL', 2380, '--listen-peer-urls'],
  ['EACCES', 2379, '--listen-client-urls'],
])('a listen error (%s) on port %i mentions the flag %s', (code, port, flag) => {
  const config = resolve(['--listen-metrics-urls=http://127.0.0.1:2381'])
  const error = Object.assign(new Error(code), { code, syscall: 'listen', address: '::1', port })
  expect(howToChangePort(error, config)).toContain(flag)
})

test('a directory lock error is not attributed to a listen flag', () => {
  const lock = { code: 'EROFS', syscall: 'listen', address: '/data/raft/lock', port: -1 }
  expect(howToChangePort(Object.assign(new Error('EROFS'), lock), resolve([]))).toBe('')
})

test.each(['--listen-metrics-urls', '--listen-client-http-urls'])(
  'the missing certificate error mentions %s if that flag has an HTTPS URL',
  (flag) => {
    expect(() => resolve([`${flag}=https://127.0.0.1:2381`])).toThrow(`provided for ${flag} with`)
  },
)
