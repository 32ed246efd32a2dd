/** Maps method paths to handlers. Unknown paths get an UNIMPLEMENTED status. */
import type { Handler } from './call.ts'
import { Code, type Status } from './status.ts'

export interface Routes {
  find(path: string): Handler | undefined
  /** The status for an unknown path, with grpc-go's message. */
  rejection(path: string): Status
}

const KINDS: readonly Handler['kind'][] = ['unary', 'server-stream', 'duplex']

/** Throws a TypeError for a malformed handler, and for a path other than `/service/method`. */
export function routesOf(services: Readonly<Record<string, Handler>>): Routes {
  const handlers = new Map(Object.entries(services))
  const known = new Set<string>()
  for (const [path, handler] of handlers) {
    const [, service] = /^\/([^/]+)\/[^/]+$/.exec(path) ?? []
    if (service === undefined)
      throw new TypeError(`invalid gRPC path, expected /service/method: ${path}`)
    if (!KINDS.includes(handler?.kind) || typeof handler.handle !== 'function')
      throw new TypeError(
        `the handler of ${path} must be { kind, handle }, of kind ${KINDS.join(', ')}`,
      )
    known.add(service)
  }
  return {
    find: (path) => handlers.get(path),
    rejection(path) {
      const [, service, method] = /^\/(.*)\/([^/]*)$/.exec(path) ?? []
      const unimplemented = (message: string): Status => ({ code: Code.UNIMPLEMENTED, message })
      if (service === undefined) return unimplemented(`malformed method name: "${path}"`)
      if (!known.has(service)) return unimplemented(`unknown service ${service}`)
      return unimplemented(`unknown method ${method} for service ${service}`)
    },
  }
}
