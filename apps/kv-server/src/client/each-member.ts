/** Helpers for commands that query each endpoint individually. */
import { ClientError, type EtcdClient, etcdClient } from '@coracle/etcd-client'
import type { Option } from 'commander'
import { withEndpoint } from '../base/member-endpoint.ts'
import type { Context } from './client-command.ts'
import { toggle } from './flags.ts'

export interface ClusterFlag {
  readonly cluster?: boolean
}

export const CLUSTER: Option = toggle(
  'cluster',
  'use all cluster members instead of only --endpoints',
)

export type EndpointResult<Result> = { readonly endpoint: string; readonly tookMs: number } & (
  | { readonly result: Result; readonly error: null }
  | { readonly error: ClientError }
)

export async function listEndpoints(context: Context<ClusterFlag>): Promise<readonly string[]> {
  if (!context.flags.cluster) return [context.clientOptions.endpoints ?? []].flat()
  // Use a serializable read, which works without a quorum.
  const { members } = await context.etcd.members.list({ serializable: true })
  return members.flatMap(({ clientUrls }) => clientUrls)
}

/** Runs a request against a single endpoint and measures its duration. */
export async function queryEndpoint<Result>(
  { clientOptions }: Context<object>,
  endpoint: string,
  query: (member: EtcdClient) => Promise<Result>,
): Promise<EndpointResult<Result>> {
  await using member = etcdClient(withEndpoint(clientOptions, endpoint))
  const start = performance.now()
  try {
    return { endpoint, result: await query(member), error: null, tookMs: performance.now() - start }
  } catch (error) {
    if (!(error instanceof ClientError)) throw error
    return { endpoint, error, tookMs: performance.now() - start }
  }
}

/** Queries all endpoints concurrently, so that timeouts do not add up. */
export async function queryEach<Result>(
  context: Context<ClusterFlag>,
  query: (member: EtcdClient) => Promise<Result>,
): Promise<readonly EndpointResult<Result>[]> {
  const endpoints = await listEndpoints(context)
  return await Promise.all(endpoints.map((endpoint) => queryEndpoint(context, endpoint, query)))
}
