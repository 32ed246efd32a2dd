/** The client listeners have no TLS and ignore `secret`, so only a login protects them. */
import { isLoopback } from '@coracle/raft-core/internal/node'

/** Throws a TypeError if other machines can reach one of the addresses of `listenClients`. */
export function checkLocal(addresses: readonly string[]): void {
  const exposed = addresses.find((address) => !isLocal(address))
  if (exposed === undefined) return
  throw new TypeError(
    `listenClients has ${exposed}, which is not a loopback address, and authentication is disabled, so anyone on the ` +
      'network could read and change all data: listen on loopback until you have called client.auth.enable(), ' +
      'or pass insecureClients: true if you trust the network. If it was enabled while this member was down, ' +
      'start once with waitForMajority: true',
  )
}

function isLocal(address: string): boolean {
  const host = address.replaceAll(/^http:\/\/|[[\]]|:\d+$/g, '')
  return address.startsWith('unix://') || isLoopback(host)
}
