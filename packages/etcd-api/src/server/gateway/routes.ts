/** Routes gateway paths to methods. */
import type { Rpc } from '../../services/context/method.ts'
import { type JsonCodec, jsonCodec, type JsonCodecOptions } from './json-codec.ts'
import { gatewayPaths, withoutBeta } from './paths.ts'

export interface Route {
  readonly rpc: Rpc
  readonly codec: JsonCodec
}

/** Looks up the route for an HTTP path. Returns null if there is none. */
export type FindRoute = (path: string) => Route | null

export function gatewayRoutes(
  rpcs: ReadonlyMap<string, Rpc>,
  options: JsonCodecOptions,
): FindRoute {
  const routes = new Map<string, Route>()
  for (const [path, name] of gatewayPaths()) {
    const rpc = rpcs.get(name)
    if (rpc !== undefined) routes.set(path, { rpc, codec: jsonCodec(rpc.schema, options) })
  }
  return (path) => routes.get(withoutBeta(path)) ?? null
}

/** Whether the path is under the gateway prefix, even if it matches no route. */
export function isGatewayPath(path: string): boolean {
  return withoutBeta(path).startsWith('/v3/')
}
