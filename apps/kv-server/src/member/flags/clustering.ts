/** Clustering flags: membership, elections and consistency checks. */
import { duration, type FlagsFor, onOff, oneOf, text, integer } from './kinds.ts'

export interface ClusterSettings {
  readonly name: string
  readonly 'listen-peer-urls': string
  readonly 'initial-advertise-peer-urls': string
  /** The initial member list. If empty, the member bootstraps a single-member cluster. */
  readonly 'initial-cluster': string
  readonly 'initial-cluster-state': 'new' | 'existing'
  readonly 'auto-join': boolean
  readonly 'initial-cluster-token': string
  readonly 'initial-root-password-file': string
  readonly 'strict-root-password': boolean
  /** The DNS discovery domain. Empty if not set. */
  readonly 'discovery-srv': string
  readonly 'discovery-srv-name': string
  readonly 'force-new-cluster': boolean
  readonly 'clear-rejection': string
  readonly 'strict-reconfig-check': boolean
  readonly 'max-learners': number
  readonly 'initial-corrupt-check': boolean
  /** The corruption check interval, in milliseconds. */
  readonly 'corrupt-check-time': number
  readonly 'heartbeat-interval': number
  readonly 'election-timeout': number
  readonly 'leader-priority': number
  readonly 'pre-vote': boolean
  readonly 'initial-election-tick-advance': boolean
  readonly 'peer-transport': 'tcp' | 'grpc'
}

export const LOCAL_PEER = 'http://localhost:2380'

export const CLUSTER_FLAGS: FlagsFor<ClusterSettings> = {
  name: text('name', 'default', 'member name, as listed in --initial-cluster'),
  'listen-peer-urls': text('urls', LOCAL_PEER, 'URLs to listen on for peer traffic'),
  'initial-advertise-peer-urls': text('urls', LOCAL_PEER, 'peer URLs to advertise to the cluster'),
  'initial-cluster': text('name=url,...', '', 'initial members (default: this member)'),
  'initial-cluster-state': oneOf(
    ['new', 'existing'],
    'new',
    'bootstrap a new cluster, or join an existing one',
  ),
  'auto-join': onOff(
    false,
    'join the existing cluster if the data directory is empty; bootstrap only if no initial member has data',
  ),
  'initial-cluster-token': text(
    'token',
    'etcd-cluster',
    'token that keeps cluster and member IDs unique when URLs are reused',
  ),
  'initial-root-password-file': text(
    'path',
    '',
    "start a new cluster with authentication enabled, and root's password from this file",
  ),
  'strict-root-password': onOff(
    false,
    'exit if authentication is disabled, even if no root password is set',
  ),
  'discovery-srv': text('domain', '', "DNS domain to query for the initial members' SRV records"),
  'discovery-srv-name': text('SUFFIX', '', 'SRV service name suffix: _etcd-server-SUFFIX._tcp'),
  'force-new-cluster': onOff(
    false,
    'force a single-member cluster from the local data; acknowledged writes may be lost',
  ),
  'clear-rejection': text(
    'TOKEN',
    '',
    'use a directory that was rejected as a copy or as outdated; acknowledged writes may be lost',
  ),
  'strict-reconfig-check': onOff(true, 'reject membership changes that would cause quorum loss'),
  'max-learners': integer('members', 1, { least: 0 }, 'maximum number of learners in the cluster'),
  'initial-corrupt-check': onOff(false, 'check for data corruption before serving clients'),
  'corrupt-check-time': duration('0s', 'interval between data corruption checks (0: disabled)'),
  'heartbeat-interval': integer(
    'ms',
    100,
    { least: 1, most: 10_000, isStrict: true },
    'interval between leader heartbeats',
  ),
  'election-timeout': integer(
    'ms',
    1_000,
    { least: 5, most: 50_000, isStrict: true },
    'time without a heartbeat before a follower starts an election',
  ),
  'leader-priority': integer(
    'number',
    1,
    { least: 0, most: 255, isStrict: true },
    'the voter with the highest priority is the preferred leader (0: always transfer leadership away)',
  ),
  'pre-vote': onOff(
    true,
    'enable Raft pre-vote, so that a rejoining member does not disrupt the leader',
  ),
  'initial-election-tick-advance': onOff(
    true,
    'shorten the first election timeout after startup (requires --pre-vote)',
  ),
  'peer-transport': oneOf(['tcp', 'grpc'], 'tcp', 'peer protocol; must be the same on all members'),
}
