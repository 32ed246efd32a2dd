/** Asks for the progress of an idle watch, so that it can resume after a compaction of other keys. */
import { permissionDenied } from '@coracle/etcd-protocol/errors'
import type { StatusResponse } from '@coracle/etcd-protocol/wire'
import type { OpenStream } from '../call/attempts.ts'
import type { Connection } from '../call/carrier.ts'
import { is } from '../call/client-error.ts'
import { methodOf } from '../call/methods.ts'

export type WatchStream = OpenStream<'etcdserverpb.Watch/Watch'>

/** Whether the member behind a connection may be asked; false also while that is being found out. */
const trusted = new WeakMap<Connection, boolean>()

export function requestProgress(stream: WatchStream): void {
  const { connection } = stream
  if (trusted.get(connection)) stream.send({ progress_request: {} })
  if (trusted.has(connection)) return
  trusted.set(connection, false)
  isTrustworthy(stream).then(
    (answer) => {
      trusted.set(connection, answer)
      return requestProgress(stream)
    },
    // The next request tries again. If the connection has failed, the watch learns that by itself.
    () => trusted.delete(connection),
  )
}

async function isTrustworthy({ connection, metadata }: WatchStream): Promise<boolean> {
  try {
    const { response } = connection.call(
      methodOf('etcdserverpb.Maintenance/Status'),
      new Uint8Array(),
      metadata,
    )
    return ordersProgress(((await response) as StatusResponse).version)
  } catch (error) {
    // The versions in question tell everybody their status.
    if (is(error, permissionDenied)) return true
    throw error
  }
}

/** Before 3.4.31 and 3.5.13, etcd's answer can overtake events, which a resumed watch would then skip. */
function ordersProgress(version: string): boolean {
  const [major = 0, minor = 0, patch = 0] = version.split('.').map((part) => Number.parseInt(part))
  if (major !== 3) return major > 3
  return minor > 5 || (minor === 5 && patch >= 13) || (minor === 4 && patch >= 31)
}
