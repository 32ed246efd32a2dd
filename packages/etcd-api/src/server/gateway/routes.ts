/** Finds the method of a gateway path. */
import type { Rpc } from '../../services/context/method.ts'
import { type JsonCodec, jsonCodec, type JsonCodecOptions } from './json-codec.ts'
import { gatewayPaths, withoutBeta } from './paths.ts'

export interface Route {
  readonly rpc: Rpc
  readonly codec: JsonCodec
}

/** Null if the path has no method. */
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

/** Whether the gateway serves this path, if only with an error. */
export function isGatewayPath(path: string): boolean {
  return withoutBeta(path).startsWith('/v3/')
}
