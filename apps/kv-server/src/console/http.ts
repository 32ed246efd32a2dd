/** HTTP/1.1 and HTTP/2 helpers for the console. */
import type { EtcdServerOptions } from '@coracle/etcd-api'

export type OnHttp = NonNullable<EtcdServerOptions['onHttp']>
export type Request = Parameters<OnHttp>[0]
export type Response = Parameters<OnHttp>[1]

export const JSON_TYPE = 'application/json'

export function send(
  response: Response,
  { status = 200, type, body }: { status?: number; type: string; body: string | Uint8Array },
): void {
  response.writeHead(status, { 'Content-Type': type, 'Content-Length': Buffer.byteLength(body) })
  response.end(body)
}

export function sendError(response: Response, status: number, reason: string): void {
  send(response, { status, type: 'text/plain; charset=utf-8', body: `${reason}\n` })
}
