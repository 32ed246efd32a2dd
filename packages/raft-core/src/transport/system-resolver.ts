import type { LookupAddress } from 'node:dns'

export type HostAddress = LookupAddress

/** Queries the system's resolver. Rejects with the code `ENOTFOUND` if the name does not exist. */
export function resolveWithSystem(name: string): Promise<readonly HostAddress[]> {
  return new Promise((resolve, reject) => {
    const dns = process.getBuiltinModule('node:dns')
    // Like `net.connect`, skip an address family that the machine lacks, because some name servers
    // ignore those queries. Exempt `localhost`, because the hint would also hide that family's
    // loopback address.
    const hints = process.platform === 'win32' || name.endsWith('localhost') ? 0 : dns.ADDRCONFIG
    dns.lookup(name, { all: true, hints }, (error, found) =>
      error ? reject(error) : resolve(found),
    )
  })
}
