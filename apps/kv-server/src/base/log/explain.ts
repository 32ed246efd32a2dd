/** Summarizes an error and its causes in one line for the operator. */
import { getSystemErrorMap } from 'node:util'
import { StorageError } from '@coracle/raft-core'
import type { Place } from '@coracle/raft-core/transport'
import { DirectoryError } from '../../member/data-dir/identity.ts'
import { DiscoveryError } from '../../member/discovery/srv.ts'
import { SocketError } from '../../member/listen/unix-sockets.ts'
import { MigrationError } from '../../tools/migrate/operator/error.ts'
import { SnapshotError } from '../../tools/snapshot/error.ts'
import { CertificateError } from '../certificates/files.ts'

/** Errors with messages for operators. */
const SELF_EXPLANATORY = [
  StorageError,
  DirectoryError,
  DiscoveryError,
  MigrationError,
  SnapshotError,
  SocketError,
  CertificateError,
]

/** The message of the first self-explanatory error, or else the messages of all causes. */
export function explain(error: unknown): string {
  const chain = causes(error)
  const known = chain.find((each) => SELF_EXPLANATORY.some((Type) => each instanceof Type))
  if (known !== undefined) return known.message
  const taken = chain.filter((each) => isOfListening(each)).find(isTaken)
  if (taken !== undefined)
    return `port ${taken.port} on ${taken.address} is already in use by another process`
  return chain.map(({ message }) => message.split('\n')[0]).join(': ')
}

type Listening = Readonly<Record<'listenPeers' | 'listenMetrics' | 'listenHttp', readonly Place[]>>

/** A suffix for errors about an address to listen on: the flags that change it. Empty for other errors. */
export function howToChangePort(error: unknown, listening: Listening): string {
  const failed = causes(error).find((each) => isOfListening(each))
  if (failed === undefined) return ''
  const isAmong = (places: readonly Place[]): boolean =>
    places.some((place) =>
      'port' in place ? place.port === failed.port : place.path === failed.address,
    )
  const [, flags = '--listen-client-urls'] =
    (
      [
        [listening.listenPeers, '--listen-peer-urls and --initial-advertise-peer-urls'],
        [listening.listenMetrics, '--listen-metrics-urls'],
        [listening.listenHttp, '--listen-client-http-urls'],
      ] as const
    ).find(([places]) => isAmong(places)) ?? []
  return isTaken(failed)
    ? `; is this member running already? change the port with ${flags}`
    : `; change the address with ${flags}`
}

/** The message of a system error, such as `permission denied`. */
export function reasonOf(error: unknown): string {
  const { errno } = error as { readonly errno?: unknown }
  const [, words] = (typeof errno === 'number' && getSystemErrorMap().get(errno)) || []
  return words ?? (error instanceof Error ? error.message : String(error))
}

interface ListenError extends Error {
  readonly address: string
  readonly port: number
}

function isOfListening(error: Error): error is ListenError {
  return 'port' in error && 'address' in error && 'syscall' in error && error.syscall === 'listen'
}

function isTaken(error: ListenError): boolean {
  // A Unix socket has port -1; the message contains its path.
  return error.port > 0 && 'code' in error && error.code === 'EADDRINUSE'
}

/** The error and its causes, outermost first. */
export function causes(error: unknown): readonly Error[] {
  const chain: Error[] = []
  let at: unknown = error
  while (at instanceof Error && chain.length < 5) {
    chain.push(at)
    at = at.cause
  }
  return chain.length > 0 ? chain : [new Error(String(error))]
}
