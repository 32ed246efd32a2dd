/** `etcd grpc-proxy` in front of a member. */
import { join } from 'node:path'
import { freePorts } from '@coracle/tooling-test-support'
import { spawnEtcd } from '../real-etcd.ts'

export interface GrpcProxy extends AsyncDisposable {
  readonly port: number
  restart(): Promise<void>
}

export async function startGrpcProxy(directory: string, upstream: number): Promise<GrpcProxy> {
  const [port] = await freePorts(1)
  const flags = [
    'grpc-proxy',
    'start',
    `--endpoints=127.0.0.1:${upstream}`,
    `--listen-addr=127.0.0.1:${port}`,
    `--advertise-client-url=127.0.0.1:${port}`,
    `--data-dir=${join(directory, `proxy-${port}`)}`,
  ]
  let stop = spawnEtcd(flags)
  return {
    port: port!,
    async restart() {
      await stop('SIGKILL')
      stop = spawnEtcd(flags)
    },
    [Symbol.asyncDispose]: () => stop('SIGKILL'),
  }
}
