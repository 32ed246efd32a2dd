/**
 * `Client.close()` of grpc-js ends neither a connection attempt, nor a scheduled retry, nor a
 * connection with unsent data. It has no option for its sockets either, but it passes each resolved
 * address to `net.connect`. So a resolver adds an abort signal to the addresses.
 */
import { formatAddress, type Place } from '@coracle/raft-core/transport'
import { type ChannelCredentials, type ChannelOptions, Client, experimental } from '@grpc/grpc-js'

const SCHEME_PREFIX = 'coracle-'
const SIGNAL_OPTION = 'coracle.signal'

/** A client that shares no connection, and destroys its sockets when it is closed. */
export class DedicatedClient extends Client {
  readonly #closed: AbortController

  constructor(place: Place, credentials: ChannelCredentials, options: ChannelOptions) {
    const closed = new AbortController()
    const target =
      'path' in place ? `unix:${place.path}` : `dns:${formatAddress(place.host, place.port)}`
    super(SCHEME_PREFIX + target, credentials, {
      ...options,
      'grpc.use_local_subchannel_pool': 1,
      [SIGNAL_OPTION]: closed.signal,
    })
    this.#closed = closed
  }

  override close(): void {
    super.close()
    // Let a healthy connection write its last frames first.
    setImmediate(() => this.#closed.abort())
  }
}

/** Wraps the built-in resolver of the same scheme without the prefix. */
class AbortingResolver implements experimental.Resolver {
  readonly #inner: experimental.Resolver

  constructor(
    target: experimental.GrpcUri,
    listener: experimental.ResolverListener,
    options: ChannelOptions,
  ) {
    const signal = options[SIGNAL_OPTION] as AbortSignal
    const addSignal: experimental.ResolverListener = (endpoints, ...rest) => {
      if (!endpoints.ok) return listener(endpoints, ...rest)
      const value = endpoints.value.map(({ addresses }) => ({
        addresses: addresses.map((address) => withSignal(address, signal)),
      }))
      return listener({ ok: true, value }, ...rest)
    }
    const scheme = innerScheme(target)
    this.#inner = experimental.createResolver({ ...target, scheme }, addSignal, options)
  }

  static getDefaultAuthority(target: experimental.GrpcUri): string {
    return innerScheme(target) === 'unix' ? 'localhost' : target.path
  }

  updateResolution(): void {
    this.#inner.updateResolution()
  }

  destroy(): void {
    this.#inner.destroy()
  }
}

for (const scheme of ['dns', 'unix'])
  experimental.registerResolver(SCHEME_PREFIX + scheme, AbortingResolver)

function innerScheme({ scheme = '' }: experimental.GrpcUri): string {
  return scheme.slice(SCHEME_PREFIX.length)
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
