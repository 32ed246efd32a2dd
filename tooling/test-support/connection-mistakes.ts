/** Mistakes in the options of a network transport, which every such transport must warn about. */
import { certify } from './certificates.ts'

const own = certify('own', '127.0.0.1')
const other = certify('other', '127.0.0.1')
const tls = { ...own, ca: own.cert }

/** In each case, node a calls node b. */
export const CONNECTION_MISTAKES: readonly (readonly [
  name: string,
  a: object,
  b: object,
  warning: RegExp,
])[] = [
  ['another cluster name', { cluster: 'typo' }, {}, /a cannot connect.*typo/],
  ['an untrusted peer', { tls }, { tls: { ...tls, ...other } }, /a cannot connect.*certificate/],
  ['an untrusted caller', { tls: { ...tls, ...other } }, { tls }, /b keeps rejecting.*CERT/],
  ['a caller without TLS', {}, { tls }, /b keeps rejecting.*SSL/],
  [
    'a caller that checkCaller rejects',
    { tls },
    { tls: { ...tls, checkCaller: () => false } },
    /b keeps rejecting.*checkCaller/,
  ],
]

/** Options for a transport that has no trace, and retries without delay. */
export const UNTRACED: object = { trace: undefined, minReconnectMs: 1, maxReconnectMs: 1 }
