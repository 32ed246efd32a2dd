/** Parses listen addresses. A single port can accept both TLS and plaintext connections. */

export interface ListenAddress {
  /** Argument of `net.Server.listen`. */
  readonly target: { readonly host?: string; readonly port: number } | { readonly path: string }
  isPlain: boolean
  isSecure: boolean
}

interface ParsedAddress {
  readonly target: ListenAddress['target']
  /** Whether the scheme requires TLS, or null if there is no scheme. */
  readonly secure: boolean | null
}

/**
 * Parses listen addresses: `host:port` (such as `[::1]:0`, or `:2379` for all interfaces),
 * `http://host:port` to disable TLS, and `unix://path` or `unixs://path` (TLS) for Unix sockets.
 * Addresses that differ only in TLS share a listener. Throws if an address is invalid, or requires
 * TLS when no certificate is configured.
 */
export function parseListenAddresses(
  addresses: readonly string[],
  { hasTls }: { readonly hasTls: boolean },
): readonly ListenAddress[] {
  const listeners: { readonly key: string; readonly address: ListenAddress }[] = []
  return addresses.map((given) => {
    const { target, secure } = parseAddress(given)
    if (secure === true && !hasTls)
      throw new TypeError(`TLS address without a certificate: ${given}`)
    const isSecure = hasTls && secure !== false
    const key = JSON.stringify(target)
    const shared = listeners.find(
      (each) => each.key === key && !(isSecure ? each.address.isSecure : each.address.isPlain),
    )
    const address = shared?.address ?? { target, isPlain: false, isSecure: false }
    if (isSecure) address.isSecure = true
    else address.isPlain = true
    if (shared === undefined) listeners.push({ key, address })
    return address
  })
}

const SOCKET_FORM = /^(unixs?):\/\/(.+)$/
const FORM = /^(?:(https?):\/\/)?(?:\[(.*)\]|([^:]*)):(\d{1,5})$/

function parseAddress(text: string): ParsedAddress {
  const [, socketScheme, path] = SOCKET_FORM.exec(text) ?? ([] as string[])
  if (path !== undefined) return { target: { path }, secure: socketScheme === 'unixs' }
  const [, scheme, inBrackets, plain, port] = FORM.exec(text) ?? ([] as string[])
  if (port === undefined || Number(port) > 65_535)
    throw new RangeError(`invalid address, expected host:port or unix://path: ${text}`)
  const host = inBrackets ?? plain
  return {
    target: { ...(host === '' || host === undefined ? {} : { host }), port: Number(port) },
    secure: scheme === undefined ? null : scheme === 'https',
  }
}

/**
 * `host:port` with the bound port; IPv6 keeps its brackets, and a Unix socket is returned as given.
 */
export function boundAddress(given: string, port: number | null): string {
  if (port === null) return given
  return `${given.replace(/^https?:\/\//, '').replace(/:\d+$/, '')}:${port}`
}
