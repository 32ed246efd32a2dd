/** Nodes trust every message, so a transport that other machines can reach must authenticate its peers. */
import type { Place } from './address.ts'
import type { ListeningPlace } from './places.ts'
import { outboundTls, type PeerTls } from './tls-options.ts'

const IPV4_LOOPBACK = /^127(?:\.(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)){3}$/
/** `::1` and the IPv4-mapped loopback addresses, as `URL` normalizes them. */
const IPV6_LOOPBACK = /^\[::(?:1|ffff:7f[\da-f]{2}:[\da-f]+)\]$/
/** Node prefers these listen options to `host` and `path`, and their address is unknown. */
const HANDLE_OPTIONS = ['fd', 'handle', '_handle']

interface Exposure {
  readonly listen: readonly ListeningPlace[]
  readonly tls: PeerTls | null
  readonly insecure: boolean
}

/** Throws a TypeError if anyone on the network could act as a member, unless `insecure` is set. */
export function checkExposure({ listen, tls, insecure }: Exposure): void {
  const exposed = listen.filter((place) => !isLocal(place))
  if (insecure || exposed.length === 0) return
  const weakness = findWeakness(exposed, tls)
  if (weakness === null) return
  throw new TypeError(
    `listen is not a loopback address, so anyone on the network could act as a member: ${weakness}, ` +
      'or pass insecure: true to the transport if you trust the network',
  )
}

function findWeakness(exposed: readonly ListeningPlace[], tls: PeerTls | null): string | null {
  if (tls === null) return 'set tls with key, cert and ca'
  if (exposed.some(({ secure }) => !secure)) return 'remove the plaintext listener of mixed'
  if (tls.requestCert === false) return 'remove tls.requestCert: false'
  const directions = { tls, 'tls.whenCalling': outboundTls(tls) }
  for (const [name, { ca, rejectUnauthorized }] of Object.entries(directions)) {
    if (rejectUnauthorized === false) return `remove ${name}.rejectUnauthorized: false`
    // The CAs in a `pfx` only add to the public ones. An empty array or buffer trusts no CA.
    if (!ca) return `set ${name}.ca, without which all public CAs are trusted`
  }
  return null
}

function isLocal(place: Place): boolean {
  if (HANDLE_OPTIONS.some((name) => name in place)) return false
  // Node also prefers `port` to `path`, and listens on all interfaces without a `host`.
  return !('port' in place) || isLoopback(place.host ?? '')
}

/** No name but `localhost` counts, because a name can resolve to another address at the next start. */
export function isLoopback(host: string): boolean {
  if (host.toLowerCase() === 'localhost' || IPV4_LOOPBACK.test(host)) return true
  const url = `http://[${host}]`
  return URL.canParse(url) && IPV6_LOOPBACK.test(new URL(url).hostname)
}
