/** Parses endpoints in the formats that etcdctl accepts. */

export interface Endpoint {
  /** The original endpoint string. */
  readonly name: string
  readonly isSecure: boolean
  readonly authority: string
  readonly address: { readonly host: string; readonly port: number } | { readonly path: string }
}

const ETCD_PORT = 2379

/** Without a scheme, the endpoint uses TLS if there are TLS options. */
export function parseEndpoint(name: string, hasTls: boolean): Endpoint {
  const [, unix, path] = /^(unixs?):(?:\/\/)?(.+)$/.exec(name) ?? []
  if (path !== undefined)
    return { name, isSecure: unix === 'unixs', authority: 'localhost', address: { path } }
  if (name.includes('@'))
    throw new TypeError('an endpoint cannot hold credentials: use the option user')
  const [, scheme, host, digits] =
    /^(?:(https?):\/\/)?([\w.-]+|\[[\da-fA-F:.]+\])(?::(\d+))?\/?$/.exec(name) ?? []
  const port = Number(digits ?? ETCD_PORT)
  if (host === undefined || port < 1 || port > 0xffff)
    throw new TypeError(
      `the endpoint "${name}" is none of host:port, http(s)://host:port, unix(s)://path`,
    )
  if (hasTls && scheme === 'http')
    throw new TypeError(
      `the endpoint "${name}" is plaintext, but TLS options are set: use https://, or remove the options`,
    )
  return {
    name,
    isSecure: scheme === undefined ? hasTls : scheme === 'https',
    authority: `${host}:${port}`,
    address: { host: host.replaceAll(/[[\]]/g, ''), port },
  }
}
