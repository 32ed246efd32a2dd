/** The liveness and readiness endpoints of `coracle backup run`. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { EtcdClient } from '@coracle/etcd-client'
import { BACKUP_KEYS, parseBackupStatus } from '@coracle/etcd-protocol/internal'
import { InvalidArgumentError, Option } from 'commander'

export interface ProbeAddress {
  /** The address to bind, or undefined to listen on all interfaces. */
  readonly host: string | undefined
  readonly port: number
}

export function probeOption(): Option {
  return new Option(
    '--listen-health <host:port>',
    'serve /livez and /readyz over HTTP on this address',
  ).argParser((text): ProbeAddress => {
    const [, ipv6, name, digits] = /^(?:\[(.+)\]|([^:/]+))?:(\d+)$/.exec(text) ?? []
    const port = Number(digits)
    // As for a member, 0.0.0.0 includes IPv6. Node listens on both protocols if there is no host.
    const host = name === '0.0.0.0' ? undefined : (ipv6 ?? name)
    if (port > 0 && port < 65_536) return { host, port }
    throw new InvalidArgumentError('It must be like 127.0.0.1:2381, or :2381 for all interfaces.')
  })
}

/**
 * Serves `/livez` and `/readyz`. The liveness probe succeeds even if the cluster or the archive is
 * unavailable. Restarting the agent would not fix such an outage, and would lose the changes
 * buffered in memory.
 */
export async function serveProbes(address: ProbeAddress, etcd: EtcdClient): Promise<Disposable> {
  // Concurrent readiness probes share a single status request to the cluster.
  let check: Promise<string | null> | undefined
  const server = createServer(({ url }, response) => {
    if (url === '/livez') response.end('ok\n')
    else if (url === '/readyz') {
      check ??= findProblem(etcd).finally(() => (check = undefined))
      check.then(
        (problem) => response.writeHead(problem === null ? 200 : 503).end(`${problem ?? 'ok'}\n`),
        () => response.writeHead(503).end('cannot read the backup status from the cluster\n'),
      )
    } else response.writeHead(404).end()
  })
  await once(server.listen(address), 'listening')
  return { [Symbol.dispose]: () => server.close().closeAllConnections() }
}

/**
 * Runs the readiness check. Returns an error message, or null if the backup agent is ready. The
 * message omits details, because the endpoint is unauthenticated.
 */
async function findProblem(etcd: EtcdClient): Promise<string | null> {
  const status = parseBackupStatus((await etcd.get(BACKUP_KEYS.status))?.text ?? '')
  if (status === null) return 'the backup has not started'
  return status.problem === null ? null : 'the backup is failing: run `coracle status`'
}
