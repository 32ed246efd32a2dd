/** Each setting that restricts access must reject a forbidden caller, and serve a permitted one. */
import { readFileSync } from 'node:fs'
import type { TLSSocket } from 'node:tls'
import { afterAll, expect, test, vi } from 'vitest'
import { Authority, type Files } from '../support/authority.ts'
import {
  apiServer,
  call,
  type Caller,
  embedded,
  type Flags,
  member,
  type Target,
  transports,
} from './targets.ts'

const root = new Authority('root')
const issuing = new Authority('issuing', root)
const retired = new Authority('retired', root)
const belowRetired = new Authority('below retired', retired)
const foreign = new Authority('foreign')
afterAll(() => {
  for (const each of [root, issuing, retired, belowRetired, foreign]) each[Symbol.dispose]()
})

const sending = (files: Files, ...chain: string[]): Files => ({
  ...files,
  cert: files.cert + chain.join(''),
})
const server = root.issue()
const app = root.issue({ commonName: 'app', hosts: ['127.0.0.1', 'app.example'] })
const other = root.issue({ commonName: 'other' })
const elsewhere = root.issue({ commonName: 'elsewhere', hosts: ['127.0.0.9'] })
const untrusted = foreign.issue({ commonName: 'app' })
const anonymous = {}
const kept = sending(issuing.issue({ commonName: 'kept' }), issuing.ca)
const lost = sending(issuing.issue({ commonName: 'lost' }), issuing.ca)
const orphan = retired.issue()

const lists = [
  root.revoke('crl', [other, { cert: retired.ca }]),
  issuing.revoke('crl', [lost]),
].map((file) => readFileSync(file, 'utf8'))
const crlFile = root.write('lists.pem', lists.join(''))
const revoked = [
  other,
  lost,
  sending(orphan, retired.ca),
  sending(orphan, orphan.cert, retired.ca),
  sending(belowRetired.issue(), belowRetired.ca, retired.ca),
]
const bundle = root.write('bundle.pem', retired.ca + root.ca)
const reissued = root.write('reissued.pem', root.reissue(retired.ca) + retired.ca + root.ca)
const tls = { ca: root.ca, cert: server.cert, key: server.key }
const mutual = { ...tls, requestCert: true }

function isApp(socket: TLSSocket): boolean {
  return socket.getPeerCertificate().subject.CN === 'app'
}

/** Throws if the caller's chain includes the retired CA. */
function checkChain(socket: TLSSocket): void {
  if (socket.getPeerX509Certificate()?.issuerCertificate?.subject === 'CN=retired')
    throw new Error('retired')
}

const tls12 = (ciphers = 'DEFAULT'): Caller => ({ ...app, maxVersion: 'TLSv1.2', ciphers })
const tls13: Caller = { ...app, minVersion: 'TLSv1.3' }
const [aes128, aes256] = [
  tls12('ECDHE-ECDSA-AES128-GCM-SHA256'),
  tls12('ECDHE-ECDSA-AES256-GCM-SHA384'),
]
const from = (site: string): Caller => ({ headers: { origin: `http://${site}` } })
const to = (host: string): Caller => ({ headers: { host, origin: `http://${host}` } })
const read: Caller = { path: '/v3/kv/range', body: { key: 'YQ==' } }
const login = (password: string): Caller => ({
  path: '/v3/auth/authenticate',
  body: { name: 'root', password },
})

/** Forbidden callers get `status`. By default, their connections are closed. */
type Row = [setting: string, start: Target, permitted: Caller, forbidden: Caller[], status?: number]

function tlsRows(side: 'client' | 'peer'): Row[] {
  const prefix = side === 'peer' ? 'peer-' : ''
  const pair = { [`${prefix}cert-file`]: server.certFile, [`${prefix}key-file`]: server.keyFile }
  const ca = `${prefix}trusted-ca-file`
  const set = (flags: Flags, yaml?: string): Target =>
    member(side, { ...pair, [ca]: root.caFile, ...flags }, yaml)
  const section = `${side}-transport-security`
  const crl = { [`${side}-crl-file`]: crlFile }
  const merged = `shared: &tls { trusted-ca-file: ${JSON.stringify(root.caFile)} }\n${section}: { <<: *tls }`
  const suite = 'TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384'
  // Without a CA file, Node's default CAs verify the callers.
  const defaultCas = member(side, { ...pair, [`${prefix}client-cert-auth`]: 'true' })
  const certAuth: Target = () => {
    vi.stubEnv('NODE_EXTRA_CA_CERTS', root.caFile)
    return defaultCas().finally(() => vi.unstubAllEnvs())
  }
  const rows: Row[] = [
    ['trusted-ca-file', set({}), app, [anonymous, untrusted]],
    ['client-cert-auth', certAuth, app, [anonymous, untrusted]],
    ['cert-allowed-cn', set({ [`${side}-cert-allowed-cn`]: 'x,app' }), app, [other]],
    [
      'cert-allowed-hostname',
      set({ [`${side}-cert-allowed-hostname`]: 'x,app.example' }),
      app,
      [other],
    ],
    ['crl-file', set(crl), kept, revoked],
    ['crl-file, for a CA in the CA file', set({ ...crl, [ca]: bundle }), app, [orphan]],
    ['crl-file, for a reissued CA', set({ ...crl, [ca]: reissued }), orphan, [other]],
    ['tls-min-version', set({ 'tls-min-version': 'TLS1.3' }), tls13, [tls12()]],
    [
      'tls-max-version and cipher-suites',
      set({ 'tls-max-version': 'TLS1.2', 'cipher-suites': suite }),
      aes256,
      [tls13, aes128],
    ],
    ['YAML allowed-cn', set({}, `${section}: { allowed-cn: [x, app] }`), app, [other]],
    [
      'YAML allowed-hostname',
      set({}, `${section}: { allowed-hostname: [app.example] }`),
      app,
      [other],
    ],
    [
      'YAML CRLFile',
      set({}, `${side}TLSInfo: { CRLFile: ${JSON.stringify(crlFile)} }`),
      app,
      [other],
    ],
    ['YAML AllowedCN', set({}, `${side}TLSInfo: { AllowedCN: app }`), app, [other]],
    [
      'YAML AllowedHostname',
      set({}, `${side}TLSInfo: { AllowedHostname: app.example }`),
      app,
      [other],
    ],
    ['YAML merge key', member(side, pair, merged), app, [anonymous]],
  ]
  if (side === 'peer')
    rows.push(
      ['source address', set({}), app, [elsewhere]],
      [
        'gRPC transport',
        set({ ...crl, 'peer-transport': 'grpc' }),
        kept,
        [anonymous, untrusted, elsewhere, ...revoked],
      ],
    )
  return rows.map(([setting, ...rest]) => [`${side} ${setting}`, ...rest])
}

const plain = (flags: Flags): Target => member('plain', flags)
const password = {
  'initial-root-password-file': root.write('password', 'secret'),
  'bcrypt-cost': '4',
}

test.for<Row>([
  ...tlsRows('client'),
  ...tlsRows('peer'),
  ['cors', plain({ cors: 'http://a' }), from('a'), [from('b')], 403],
  ['browser-hosts', plain({ 'browser-hosts': 'a' }), to('a'), [to('b')], 421],
  ['host-whitelist', plain({ 'host-whitelist': 'a' }), to('a'), [anonymous], 421],
  ['enable-grpc-gateway', plain({ 'enable-grpc-gateway': 'false' }), anonymous, [read], 404],
  ['enable-console', plain({ 'enable-console': 'false' }), read, [{ path: '/console/' }], 404],
  ['initial-root-password-file', plain(password), login('secret'), [login(''), read], 400],
  ['embedded corsOrigins', embedded({ corsOrigins: ['http://a'] }), from('a'), [from('b')], 403],
  ['embedded browserHosts', embedded({ browserHosts: ['a'] }), to('a'), [to('b')], 421],
  ['etcdServer tls.requestCert', apiServer({ tls: mutual }), app, [anonymous, untrusted]],
  ['etcdServer tls.crl', apiServer({ tls: { ...mutual, crl: lists } }), kept, revoked],
  [
    'etcdServer checkClient',
    apiServer({ tls: mutual, checkClient: checkChain }),
    kept,
    [sending(orphan, retired.ca)],
  ],
  [
    'transport tls.ca',
    transports({ ...tls, ca: retired.ca + root.ca }),
    app,
    [anonymous, untrusted],
  ],
  ['transport tls.crl', transports({ ...tls, crl: lists }), kept, revoked],
  ['transport tls.crl as one string', transports({ ...tls, crl: lists.join('') }), kept, revoked],
  ['transport tls.minVersion', transports({ ...tls, minVersion: 'TLSv1.3' }), tls13, [tls12()]],
  ['transport tls.checkCaller', transports({ ...tls, checkCaller: isApp }), app, [other]],
])('%s admits only permitted callers', async ([, start, permitted, forbidden, status]) => {
  for (const url of await start()) {
    const callers = [permitted, ...forbidden]
    const results = await Promise.all(callers.map((each) => call(url, { ca: root.ca, ...each })))
    expect(results).toEqual([200, ...forbidden.map(() => status ?? 'closed')])
  }
})
