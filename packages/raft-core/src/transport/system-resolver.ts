import { builtinModule } from '../builtin.ts'

/** @internal */
export interface HostAddress {
  readonly address: string
  readonly family: number
}

interface NodeDns {
  readonly ADDRCONFIG: number
  lookup(
    name: string,
    options: { readonly all: true; readonly hints: number },
    done: (error: Error | null, addresses: readonly HostAddress[]) => void,
  ): void
}

/** Queries the system's resolver. Rejects with the code `ENOTFOUND` if the name does not exist. */
export function resolveWithSystem(name: string): Promise<readonly HostAddress[]> {
  return new Promise((resolve, reject) => {
    const dns = builtinModule('node:dns') as NodeDns
    const { platform } = builtinModule('node:process') as { readonly platform: string }
    // Like `net.connect`, skip an address family that the machine lacks, because some name servers
    // ignore those queries. Exempt `localhost`, because the hint would also hide that family's
    // loopback address.
    const hints = platform === 'win32' || name.endsWith('localhost') ? 0 : dns.ADDRCONFIG
    dns.lookup(name, { all: true, hints }, (error, found) =>
      error ? reject(error) : resolve(found),
    )
  })
}
