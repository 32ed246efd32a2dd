/** A network endpoint: a TCP port or a Unix domain socket. */
export type Place =
  /** `host` is a host name or an IP address. IPv6 addresses have no brackets. */
  { readonly host: string; readonly port: number } | { readonly path: string }

export type Address = Place & {
  /** Whether the URL scheme requires TLS, or null if the address has no scheme. */
  readonly secure: boolean | null
}

const FORM = /^(?:(https?):\/\/)?(?:\[([^\]]+)\]|([^\s:/?#[\]@]+)):(\d{1,5})\/?$/
const SOCKET_FORM = /^(unixs?):\/\/([^\s,]+)$/

/** An IPv6 address with an optional zone, as in `fe80::1%eth0` (RFC 4007). */
const IPV6_FORM = /^([\da-f:.]+)(?:%[\da-z.:-]+)?$/i

/**
 * Parses `host:port` or an etcd-style URL, such as `http://host:port`, `https://[::1]:2380` or
 * `unix:///run/peer.sock`. Returns null if the address is invalid.
 */
export function parseAddress(text: string): Address | null {
  const [, socketScheme, path] = SOCKET_FORM.exec(text) ?? []
  if (path !== undefined) return { path, secure: socketScheme === 'unixs' }
  const [, scheme, ipv6, name, digits] = FORM.exec(text) ?? []
  const port = Number(digits)
  const host = ipv6 ?? name
  if (host === undefined || !(port >= 1 && port <= 65_535)) return null
  if (ipv6 !== undefined && !isIPv6(ipv6)) return null
  return { host, port, secure: scheme === undefined ? null : scheme === 'https' }
}

export function formatAddress(host: string, port: number): string {
  // A dual-stack listener reports an IPv4 caller as `::ffff:a.b.c.d`.
  const plain = host.replace(/^::ffff:(?=\d+\.)/, '')
  return plain.includes(':') ? `[${plain}]:${port}` : `${plain}:${port}`
}

export function formatPlace(place: Place): string {
  return 'path' in place ? `unix://${place.path}` : formatAddress(place.host, place.port)
}

/**
 * A browser-compatible version of Node's `isIPv6`. Strips any zone id, which `URL` does not
 * support, and validates the rest with `URL`.
 */
function isIPv6(text: string): boolean {
  const [, address] = IPV6_FORM.exec(text) ?? []
  return address !== undefined && URL.canParse(`http://[${address}]`)
}
