/** The swappable layers. To try another storage or transport, add it here. */
import type { Storage, Transport } from '@coracle/raft-core'
import { fileStorage } from '@coracle/storage-file'
import { levelStorage } from '@coracle/storage-level'
import { memoryDisk } from '@coracle/storage-memory'
import { grpcTransport } from '@coracle/transport-grpc'
import { tcpTransport } from '@coracle/transport-tcp'

interface Endpoint {
  readonly id: string
  readonly cluster: string
  readonly listen: { readonly host: string; readonly port: number }
}

/** Lets a process close and reopen its memory storage. */
const disk = memoryDisk()

export const STORAGES = {
  memory: (): Storage => disk.open(),
  level: (location: string): Storage => levelStorage({ location }),
  file: (location: string): Storage => fileStorage({ location }),
}

export const TRANSPORTS = {
  tcp: (endpoint: Endpoint): Transport => tcpTransport(endpoint),
  grpc: (endpoint: Endpoint): Transport => grpcTransport(endpoint),
}

/**
 * A member with volatile storage loses its vote and log on exit, so it cannot rejoin with the
 * same ID.
 */
export function isDurable(storage: keyof typeof STORAGES): boolean {
  return storage !== 'memory'
}
