/** Credentials shared by the soak test runner and the processes under test. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { etcdClient, type EtcdClient, type User } from '@coracle/etcd-client'

type Pem = Readonly<Record<'cert' | 'key' | 'ca', string>>

export const ROOT: User = { name: 'root', password: 'soak' }
export const TIMEOUT_MS = 30_000

export function tlsFilesIn(directory: string): Pem {
  const path = (name: string): string => join(directory, `${name}.pem`)
  return { cert: path('cert'), key: path('key'), ca: path('ca') }
}

export function readTls(directory: string): Pem {
  const read = (name: keyof Pem): string => readFileSync(tlsFilesIn(directory)[name], 'utf8')
  return { cert: read('cert'), key: read('key'), ca: read('ca') }
}

export function connect(url: string, directory: string): EtcdClient {
  return etcdClient({
    endpoints: url,
    tls: url.startsWith('http://') ? undefined : () => readTls(directory),
    user: ROOT,
    timeoutMs: TIMEOUT_MS,
    connectTimeoutMs: TIMEOUT_MS,
    // Avoid reconnects, which would hide leaks on long-lived connections.
    keepaliveTimeoutMs: 10 * TIMEOUT_MS,
  })
}
