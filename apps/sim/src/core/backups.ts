/** Takes backups under faults, destroys the cluster, and restores one of them onto new members. */
import { restoreKvStore } from '@coracle/kv-state-machine'
import { wrapStorage } from '@coracle/raft-core'
import { failureOf, succeeds } from '../harness/requests.ts'
import { type Deployment, listOf } from './deployment.ts'
import { type Configuration, Host } from './host.ts'
import { leads } from './scenarios.ts'

const FAULT_TIMEOUTS = 8

interface Backup {
  readonly chunks: readonly Uint8Array[]
  /** The writes that were acknowledged before the backup began. */
  readonly acknowledged: readonly number[]
}

export async function runBackups(deployment: Deployment): Promise<void> {
  const { world, invariants } = deployment
  const { random } = world
  const old = ['a', 'b', 'c'].map((id) => deployment.create(id))
  const original = { membership: listOf(old), isInMemory: random.chance(0.5) }
  await deployment.start(old, () => original)
  await invariants.checkProgress()
  const backup = random.pick(await takeBackups(deployment))
  await invariants.checkProgress()
  const lastRevision = Math.max(...old.map(({ stateMachine }) => stateMachine?.revision ?? 0))
  for (const host of old) host.wipe()
  deployment.hosts = []
  invariants.confirmLoss(backup.acknowledged)

  const first = new Host(world, 'd')
  const restored = { contacts: [first.peer], isInMemory: random.chance(0.5) }
  await restoreUnderFaults(first, backup, restored)
  deployment.hosts = [first]
  const revision = first.stateMachine?.revision ?? 0
  if (revision < lastRevision)
    world.violated('unique revisions', `the revision fell from ${lastRevision} to ${revision}`)
  for (const id of ['e', 'f']) {
    const host = deployment.create(id)
    await host.start({ ...restored, contacts: deployment.hosts.map(({ peer }) => peer) })
    await world.eventually(`${id} was added`, () =>
      succeeds(deployment.hosts.find(leads)?.kv?.node.addMember(host.peer)),
    )
  }
}

/** Reads backups slowly from random members, and returns those that completed. */
async function takeBackups(deployment: Deployment): Promise<readonly Backup[]> {
  const { world, invariants, hosts } = deployment
  const backups: Backup[] = []
  async function take(): Promise<void> {
    const { kv, id } = world.random.pick(hosts)
    if (kv === null) return
    const { acknowledged } = invariants
    const chunks: Uint8Array[] = []
    for await (const chunk of kv.backup()) {
      chunks.push(chunk)
      await world.sleepTimeouts(world.random.exponential(0.3))
      // The reader is part of the member's process, and crashes with it.
      if (!hosts.some((host) => host.kv === kv)) return
    }
    world.record('operator: backup', id)
    backups.push({ chunks, acknowledged })
  }
  async function takeRepeatedly(): Promise<void> {
    for (let left = FAULT_TIMEOUTS; left > 0 || backups.length === 0; left--) {
      await world.sleepTimeouts(1)
      world.spawn(succeeds(take()))
    }
  }
  await Promise.all([takeRepeatedly(), deployment.injectTransientFaults(FAULT_TIMEOUTS)])
  return backups
}

/** Repeats a restore until the host starts with data. The invariants then check that it is complete. */
async function restoreUnderFaults(
  host: Host,
  backup: Backup,
  configuration: Configuration,
): Promise<void> {
  const { world } = host
  for (; ; host.wipe()) {
    const fault = world.random.pick(['none', 'truncation', 'crash', 'crash'])
    world.record(`restore fault: ${fault}`, host.id)
    const length =
      fault === 'truncation' ? world.random.whole(0, backup.chunks.length - 1) : Infinity
    const error = await restore(host, backup.chunks.slice(0, length), fault === 'crash')
    if (fault === 'truncation' ? !(error instanceof RangeError) : error !== undefined)
      world.violated('complete restore', `with the fault ${fault}, the error was ${String(error)}`)
    const failure = await failureOf(host.start(configuration))
    if ((host.kv?.node.status().lastIndex ?? 0) > 0) return
    if (fault === 'none' || (failure !== null && failure.code !== 'WRONG_STORAGE'))
      world.violated('complete restore', `the restored node has no data: ${String(failure)}`)
  }
}

/** Resolves with the restore's error, or with undefined after a success or a crash. */
function restore(host: Host, chunks: readonly Uint8Array[], mayCrash: boolean): Promise<unknown> {
  const { random } = host.world
  async function* stream(): AsyncGenerator<Uint8Array> {
    yield* chunks
  }
  return new Promise((resolve) => {
    const inner = host.openStorage()
    const storage = wrapStorage(inner, {
      append(batch) {
        const writing = inner.append(batch)
        if (!mayCrash || random.chance(0.6)) return writing
        host.crash()
        resolve(undefined)
        return new Promise(() => {})
      },
    })
    host.launch({
      main: ({ environment }) => restoreKvStore(storage, stream(), { ...host.peer, environment }),
      exited: resolve,
    })
  })
}
