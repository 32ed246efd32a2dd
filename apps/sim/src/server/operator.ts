/** The commands that an operator runs. */
import { memberIdOf } from '@coracle/etcd-api/internal'
import { codecsOf, fromBigInt } from '@coracle/etcd-protocol'
import type { KvContents } from '@coracle/kv-state-machine'
import { encodeSnapshot } from '@coracle/kv-state-machine/internal'
import { bootstrapMembership, type Peer } from '@coracle/raft-core'
import { formatOrigin, writeInitialState, writeRestored } from '@coracle/server/startup'
import type { Deployment } from './deployment.ts'
import { DATA_DIR, Host } from './host.ts'

const ADD = 'etcdserverpb.Cluster/MemberAdd'
const REMOVE = 'etcdserverpb.Cluster/MemberRemove'

/** Runs `member remove` for the member at the host's URL, retrying until it has taken effect. */
export function removeMember(deployment: Deployment, host: Host): Promise<void> {
  return changeMembership(deployment, host, REMOVE, (listed) => {
    return listed && codecsOf(REMOVE).requests.encode({ ID: fromBigInt(memberIdOf(listed.id)) })
  })
}

/** Runs `member add` for the host, retrying until it has taken effect. */
export function addMember(deployment: Deployment, host: Host): Promise<void> {
  return changeMembership(deployment, host, ADD, (listed) =>
    listed ? undefined : codecsOf(ADD).requests.encode({ peerURLs: [host.url] }),
  )
}

function changeMembership(
  deployment: Deployment,
  { url }: Host,
  path: string,
  toRequest: (listed: Peer | undefined) => Uint8Array | undefined,
): Promise<void> {
  const { world } = deployment
  world.record(`operator: ${path}`, url)
  return world.eventually(`${path} succeeds`, async () => {
    const { leader } = deployment
    if (leader === undefined) return false
    const { membership, membershipIndex, commitIndex } = leader.node.status()
    const request = toRequest(membership.peers.find(({ address }) => address === url))
    if (request === undefined) return membershipIndex <= commitIndex
    return 'response' in (await leader.answerForwarded(`/${path}`, request))
  })
}

/**
 * Empties the data directory, and writes the files that `snapshot restore` creates. If `hasList` is
 * true, the command is given the bootstrap flags.
 */
export async function restoreSnapshot(
  deployment: Deployment,
  host: Host,
  { contents, hasList }: { readonly contents: KvContents; readonly hasList: boolean },
): Promise<void> {
  host.wipe()
  // Prepare the volume on another machine, because a crash of the host would block the restore.
  const workstation = new Host(host.world, 'workstation')
  await using storage = await workstation.openLog(true)
  await storage.load()
  // The first start replaces this membership.
  const membership = bootstrapMembership([{ id: '1', address: '' }])
  await writeInitialState(storage, membership, encodeSnapshot(contents))
  const beginning = {
    ...deployment.flags(),
    name: host.name,
    'initial-advertise-peer-urls': host.url,
  }
  const state = `${deployment.token}-${contents.revision}`
  const origin = formatOrigin(state, contents.revision)
  const restored = { beginning: hasList ? beginning : null, state, origin, isWhole: true }
  await writeRestored(DATA_DIR, restored, workstation.filesFor(null))
  workstation.copyDiskTo(host)
}

/** Follows a waiting member's advice to delete a file, which confirms that the old data is gone. */
export function confirmDataIsGone(host: Host): void {
  const [, path] = / delete (\S+), /.exec(host.complaint) ?? []
  const { flags } = host
  if (path === undefined || flags === null) return
  host.world.record('operator: confirm', host.name)
  host.stop()
  host.smallFiles.delete(path)
  host.start(flags)
}
