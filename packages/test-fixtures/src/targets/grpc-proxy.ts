/** A running `etcd grpc-proxy` process that forwards requests to one cluster member. */
import { join } from 'node:path'
import { Child } from '@coracle/tooling-processes'
import { freePorts } from '@coracle/tooling-test-support'

export interface GrpcProxy extends AsyncDisposable {
  readonly port: number
  restart(): Promise<void>
}

export async function startGrpcProxy(directory: string, upstream: number): Promise<GrpcProxy> {
  const [port] = await freePorts(1)
  const command = [
    'etcd',
    'grpc-proxy',
    'start',
    `--endpoints=127.0.0.1:${upstream}`,
    `--listen-addr=127.0.0.1:${port}`,
    `--advertise-client-url=127.0.0.1:${port}`,
    `--data-dir=${join(directory, `proxy-${port}`)}`,
  ]
  let proxy = new Child(command)
  return {
    port: port!,
    async restart() {
      await proxy[Symbol.asyncDispose]()
      proxy = new Child(command)
    },
    [Symbol.asyncDispose]: () => proxy[Symbol.asyncDispose](),
  }
}
