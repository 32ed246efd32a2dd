/**
 * `Client.close()` of grpc-js ends neither a connection attempt, nor a scheduled retry, nor a
 * connection with unsent data. It has no option for its sockets either, but it passes each resolved
 * address to `net.connect`. So a resolver adds an abort signal to the addresses.
 */
import { lookUpHost } from '@coracle/raft-core/internal/node'
import { formatAddress, type Place } from '@coracle/raft-core/transport'
import {
  type ChannelCredentials,
  type ChannelOptions,
  Client,
  experimental,
  Metadata,
  status,
} from '@grpc/grpc-js'

const SCHEME = 'coracle-peer'
const TARGET_OPTION = 'coracle.target'

interface Target {
  readonly place: Place
  readonly signal: AbortSignal
}

/** A client that shares no connection, and destroys its sockets when it is closed. */
export class DedicatedClient extends Client {
  readonly #closed: AbortController

  constructor(place: Place, credentials: ChannelCredentials, options: ChannelOptions) {
    const closed = new AbortController()
    const authority = 'path' in place ? 'localhost' : formatAddress(place.host, place.port)
    super(`${SCHEME}:${authority}`, credentials, {
      ...options,
      'grpc.use_local_subchannel_pool': 1,
      [TARGET_OPTION]: { place, signal: closed.signal } satisfies Target,
    })
    this.#closed = closed
  }

  override close(): void {
    super.close()
    // Let a healthy connection write its last frames first.
    setImmediate(() => this.#closed.abort())
  }
}

/** Resolves only once, because each connection attempt has its own client. */
class PeerResolver implements experimental.Resolver {
  readonly #target: Target
  #listener: experimental.ResolverListener | null
  #hasStarted = false

  constructor(_: unknown, listener: experimental.ResolverListener, options: ChannelOptions) {
    this.#target = options[TARGET_OPTION] as Target
    this.#listener = listener
  }

  static getDefaultAuthority({ path }: experimental.GrpcUri): string {
    return path
  }

  updateResolution(): void {
    if (this.#hasStarted) return
    this.#hasStarted = true
    const { place, signal } = this.#target
    addressesOf(place).then(
      (found) => {
        const value = found.map((address) => ({ addresses: [withSignal(address, signal)] }))
        return this.#listener?.({ ok: true, value }, {}, null, '')
      },
      ({ message: details }: Error) => {
        const error = { code: status.UNAVAILABLE, details, metadata: new Metadata() }
        return this.#listener?.({ ok: false, error }, {}, null, '')
      },
    )
  }

  destroy(): void {
    this.#listener = null
  }
}

experimental.registerResolver(SCHEME, PeerResolver)

async function addressesOf(place: Place): Promise<experimental.SubchannelAddress[]> {
  if ('path' in place) return [{ path: place.path }]
  return (await lookUpHost(place.host)).map(({ address }) => ({ host: address, port: place.port }))
}

function withSignal(
  address: experimental.SubchannelAddress,
  signal: AbortSignal,
): experimental.SubchannelAddress & { readonly signal: AbortSignal } {
  return {
    ...address,
    get signal() {
      // `net.connect` would still connect with a signal that is already aborted.
      signal.throwIfAborted()
      return signal
    },
  }
}
