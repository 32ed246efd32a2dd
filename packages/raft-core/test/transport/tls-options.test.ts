import { expect, test } from 'vitest'
import { mergeTls, type PeerTls } from '../../src/transport/tls-options.ts'

test.each<[string, PeerTls, PeerTls, PeerTls]>([
  ['keeps an undefined option', { checkCaller: 1 }, { checkCaller: undefined }, { checkCaller: 1 }],
  ['replaces pfx with key and cert', { pfx: 1 }, { key: 2, cert: 2 }, { key: 2, cert: 2 }],
  ['replaces key and cert with pfx', { key: 1, cert: 1 }, { pfx: 2 }, { pfx: 2 }],
  [
    'keeps the omitted options of whenCalling',
    { whenCalling: { cert: 1, rejectUnauthorized: true } },
    { whenCalling: { cert: 2 } },
    { whenCalling: { cert: 2, rejectUnauthorized: true } },
  ],
])('a renewal %s', (_name, current, renewal, expected) => {
  expect(mergeTls(current, renewal)).toEqual(expected)
})
