/** Parses the initial cluster configuration and identifies the local member. */
import { isIP } from 'node:net'
import { clusterId, type EtcdId, memberId, nodeIdOf } from '@coracle/etcd-api'
import type { NodeId } from '@coracle/raft-core'
import { UsageError } from '../../base/arguments/usage.ts'
import type { Settings } from '../flags/parse.ts'
import { checkUrl, parseHost, urls } from './urls.ts'

/** A member of the initial cluster. */
export interface InitialMember {
  readonly name: string
  readonly id: EtcdId
  readonly nodeId: NodeId
  readonly peerUrls: readonly string[]
}

export interface InitialCluster {
  /** The local member's entry in `initialMembers`. */
  readonly member: InitialMember
  readonly initialMembers: readonly InitialMember[]
  readonly clusterId: EtcdId
}

export function resolveInitialCluster(settings: InitialClusterSettings): InitialCluster {
  const initialMembers = parseInitialMembers(settings)
  return {
    member: ownMember(settings, initialMembers),
    initialMembers,
    clusterId: clusterId(initialMembers.map(({ id }) => id)),
  }
}

/**
 * Like `resolveInitialCluster`, but returns an empty cluster if the flags are inconsistent. Used on
 * restart, when the bootstrap flags are no longer needed and may be out of date.
 */
export function tryResolveInitialCluster(settings: Settings): InitialCluster {
  try {
    return resolveInitialCluster(settings)
  } catch (error) {
    if (!(error instanceof UsageError)) throw error
    const peerUrls = urls(settings, 'initial-advertise-peer-urls')
    const member = { name: settings.name, id: 0n, nodeId: '', peerUrls }
    return { member, initialMembers: [], clusterId: 0n }
  }
}

/** The flags that define the initial members. */
export type InitialClusterSettings = Pick<
  Settings,
  'name' | 'initial-cluster' | 'initial-cluster-token' | 'initial-advertise-peer-urls'
>

function parseInitialMembers(settings: InitialClusterSettings): readonly InitialMember[] {
  const { name, 'initial-cluster': text, 'initial-cluster-token': token } = settings
  const own = settings['initial-advertise-peer-urls'].split(',').map((url) => `${name}=${url}`)
  const urlsByName = new Map<string, string[]>()
  for (const item of text === '' ? own : text.split(',')) {
    const at = item.indexOf('=')
    if (at < 1) throw new UsageError(`--initial-cluster must be name=url,..., not '${item.trim()}'`)
    const member = item.slice(0, at).trim()
    const url = checkUrl(item.slice(at + 1), 'initial-cluster')
    urlsByName.set(member, [...(urlsByName.get(member) ?? []), url])
  }
  const everyUrl = [...urlsByName.values()].flat()
  const twice = everyUrl.find((url, at) => everyUrl.indexOf(url) !== at)
  if (twice !== undefined) throw new UsageError(`--initial-cluster has duplicate URLs: ${twice}`)
  return [...urlsByName].map(([member, peerUrls]) => {
    const id = memberId(peerUrls, token)
    return { name: member, id, nodeId: nodeIdOf(id), peerUrls: [...peerUrls].sort() }
  })
}

function ownMember(
  settings: InitialClusterSettings,
  members: readonly InitialMember[],
): InitialMember {
  const own = members.find(({ name }) => name === settings.name)
  if (own === undefined)
    throw new UsageError(
      `couldn't find local name "${settings.name}" in the initial cluster configuration: --initial-cluster has ${members.map(({ name }) => name).join(', ')}; set --name to one of them`,
    )
  const advertised = urls(settings, 'initial-advertise-peer-urls')
  const missing = own.peerUrls.filter((url) => !advertised.includes(url))
  const surplus = advertised.filter((url) => !own.peerUrls.includes(url))
  if (mayBeSame(missing, surplus)) return own
  if (missing.length > 0)
    throw new UsageError(
      `--initial-cluster has ${own.name}=${missing[0]} but missing from --initial-advertise-peer-urls=${advertised.join(',')}: they must be the same`,
    )
  if (surplus.length > 0)
    throw new UsageError(
      `--initial-advertise-peer-urls has ${surplus[0]} but missing from --initial-cluster=${own.name}=${own.peerUrls.join(',')}: they must be the same`,
    )
  return own
}

/**
 * Whether two mismatched URL lists might still match after DNS resolution. Host names are not
 * resolved until bootstrap.
 */
function mayBeSame(missing: readonly string[], surplus: readonly string[]): boolean {
  const isName = (url: string): boolean =>
    isIP(parseHost(url)) === 0 && parseHost(url) !== 'localhost'
  return missing.length === surplus.length && [...missing, ...surplus].some(isName)
}
