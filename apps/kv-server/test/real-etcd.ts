/** Members of etcd itself, if it is installed. */
import { spawn } from 'node:child_process'
import { eventually } from '@coracle/tooling-test-support'
import { etcdctl } from './etcdctl.ts'

export interface EtcdMember {
  readonly name: string
  readonly dataDir: string
  readonly clientPort: number
  readonly peerPort: number
}

export interface RunningEtcd extends AsyncDisposable {
  /** Of all members. */
  readonly endpoints: string
  stop(signal: 'SIGTERM' | 'SIGKILL'): Promise<void>
}

/** Starts one process. The returned function ends it. */
export function spawnEtcd(flags: readonly string[]): RunningEtcd['stop'] {
  const child = spawn('etcd', flags, { stdio: 'ignore' })
  const exited = new Promise<void>((resolve) => child.once('exit', () => resolve()))
  return (signal) => {
    child.kill(signal)
    return exited
  }
}

/** Starts all members of a cluster, and resolves when it serves. */
export async function startEtcd(members: readonly EtcdMember[]): Promise<RunningEtcd> {
  const url = (port: number): string => `http://127.0.0.1:${port}`
  const initial = members.map(({ name, peerPort }) => `${name}=${url(peerPort)}`).join(',')
  const stops = members.map(({ name, dataDir, clientPort, peerPort }) =>
    spawnEtcd([
      `--name=${name}`,
      `--data-dir=${dataDir}`,
      `--listen-client-urls=${url(clientPort)}`,
      `--advertise-client-urls=${url(clientPort)}`,
      `--listen-peer-urls=${url(peerPort)}`,
      `--initial-advertise-peer-urls=${url(peerPort)}`,
      `--initial-cluster=${initial}`,
    ]),
  )
  const endpoints = members.map(({ clientPort }) => url(clientPort)).join(',')
  const running: RunningEtcd = {
    endpoints,
    async stop(signal) {
      await Promise.all(stops.map((stop) => stop(signal)))
    },
    [Symbol.asyncDispose]: () => running.stop('SIGKILL'),
  }
  try {
    await eventually(() => etcdctl(endpoints, ['endpoint', 'health']))
    return running
  } catch (error) {
    await running.stop('SIGKILL')
    throw error
  }
}
