/** Runs nginx as a reverse proxy for cluster members. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Child } from '@coracle/tooling-processes'
import { freePorts } from '@coracle/tooling-test-support'

/**
 * Returns the nginx directives for a gRPC proxy. `keepalive_requests` is lowered from 1,000 to 200,
 * so that clients have to handle GOAWAY frames more often. nginx's default limit of 128 concurrent
 * streams applies.
 */
function grpcProxy(listen: string, upstream: string): string {
  return `listen ${listen} http2; client_max_body_size 0; keepalive_requests 200;
    location / { grpc_pass ${upstream}; }`
}

/**
 * Starts nginx with one `server` block per upstream port. The `directives` callback returns the
 * contents of each block.
 */
export async function startNginx(
  directory: string,
  upstreams: readonly number[],
  directives: (listen: string, upstream: string) => string = grpcProxy,
): Promise<AsyncDisposable & { readonly ports: readonly number[] }> {
  const ports = await freePorts(upstreams.length)
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (each) => `${each}_temp_path ${each};`,
  )
  const servers = upstreams.map(
    (upstream, i) => `server { ${directives(`127.0.0.1:${ports[i]}`, `127.0.0.1:${upstream}`)} }`,
  )
  const config = `
    daemon off; master_process off; pid nginx.pid; error_log stderr emerg;
    events { worker_connections 1000; }
    http {
      access_log off;
      ${[...temporary, ...servers].join('\n')}
    }`
  await writeFile(join(directory, 'nginx.conf'), config)
  const nginx = new Child(['nginx', '-p', directory, '-c', 'nginx.conf', '-e', 'stderr'])
  return { ports, [Symbol.asyncDispose]: () => nginx[Symbol.asyncDispose]() }
}
