/** A discovery service client with endpoint failover and exponential backoff. */
import { setTimeout } from 'node:timers/promises'
import {
  ClientError,
  type ClientTls,
  Code,
  type EtcdClient,
  etcdClient,
} from '@coracle/etcd-client'
import { authOldRevision } from '@coracle/etcd-protocol/errors'
import { blameFlags, readAuthorities, readPair } from '../../base/certificates/files.ts'
import type { Log } from '../../base/log/log.ts'
import { OperatorError } from '../../base/operator-error.ts'
import type { DiscoveryEndpoint, DiscoveryService } from '../config/discovery.ts'

export interface Endpoints extends AsyncDisposable {
  /**
   * Sends a request, retrying indefinitely because the discovery service may still be starting.
   * Rejects with an {@link OperatorError} on an authentication or permission error, or with the
   * signal's reason if aborted.
   */
  send<Result>(request: Request<Result>): Promise<Result>
}

/** A request callback, which may be retried with a different client. */
type Request<Result> = (
  client: EtcdClient,
  options: { readonly signal: AbortSignal },
) => Promise<Result>

export interface EndpointsOptions {
  readonly log: Log
  readonly signal: AbortSignal
}

const FIRST_BACKOFF_MS = 500
const MAX_BACKOFF_MS = 30_000
/**
 * The minimum keepalive interval, the same as in etcd's client. Servers reject more frequent pings.
 */
const MIN_KEEPALIVE_MS = 10_000

/**
 * Creates a discovery service client. Rejects with a CertificateError if a TLS file is missing or
 * invalid.
 */
export async function openEndpoints(
  service: DiscoveryService,
  { log, signal }: EndpointsOptions,
): Promise<Endpoints> {
  const tls = await readTls(service)
  // Use one client per endpoint, so that failures can be logged per endpoint. Requests go to the
  // first client in the queue.
  const queue = service.endpoints.map((each) => ({
    ...each,
    client: createClient(each, service, tls),
  }))
  return {
    async send(request) {
      for (let round = 0; ; round++)
        for (const [i, { address, client }] of queue.slice().entries()) {
          try {
            return await request(client, { signal })
          } catch (error) {
            if (!(error instanceof ClientError)) throw error
            if (isRejectedRequest(error))
              throw new OperatorError(`failed to join discovery cluster (${error.message})`, {
                cause: error,
              })
            queue.push(...queue.splice(0, 1))
            const backoffMs =
              i < queue.length - 1 ? 0 : Math.min(FIRST_BACKOFF_MS * 2 ** round, MAX_BACKOFF_MS)
            log.warn(
              { endpoint: address, error: error.message, 'backoff-ms': backoffMs },
              'retry connecting to discovery service',
            )
            await sleepOrThrow(backoffMs, signal)
          }
        }
    },
    async [Symbol.asyncDispose]() {
      await Promise.all(queue.map(({ client }) => client.close()))
    },
  }
}

function createClient(
  { address, isSecure }: DiscoveryEndpoint,
  service: DiscoveryService,
  tls: ClientTls,
): EtcdClient {
  return etcdClient({
    ...(isSecure
      ? { endpoints: address.replace(/^unix:/, 'unixs:'), tls }
      : { endpoints: address }),
    user: service.user ?? undefined,
    waitForReady: false,
    // A flag value of 0 selects the client's default.
    connectTimeoutMs: service.dialTimeoutMs || undefined,
    timeoutMs: service.dialTimeoutMs + service.requestTimeoutMs || undefined,
    keepaliveIntervalMs: Math.max(service.keepaliveMs, MIN_KEEPALIVE_MS),
    keepaliveTimeoutMs: service.keepaliveTimeoutMs || undefined,
  })
}

async function readTls(service: DiscoveryService): Promise<ClientTls> {
  const { certificate, trustedCaFile, verifiesCertificates } = service
  return {
    ...(certificate === null
      ? {}
      : await readPair(certificate).catch(blameFlags('discovery-cert', 'discovery-key'))),
    ...(trustedCaFile === null
      ? {}
      : { ca: await readAuthorities(trustedCaFile).catch(blameFlags('discovery-cacert')) }),
    rejectUnauthorized: verifiesCertificates,
  }
}

/** Whether the credentials or arguments were rejected, so that no endpoint would accept them. */
function isRejectedRequest({ code, message }: ClientError): boolean {
  if (code === Code.PERMISSION_DENIED) return true
  return code === Code.INVALID_ARGUMENT && message !== authOldRevision.message
}

/** Sleeps for `ms` milliseconds. Rejects with the signal's reason if aborted. */
export async function sleepOrThrow(ms: number, signal: AbortSignal): Promise<void> {
  await setTimeout(ms, undefined, { signal }).catch(() => signal.throwIfAborted())
}
