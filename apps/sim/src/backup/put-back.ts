/** An operator who restores a prefix in place, while a client writes to it. */
import { BackupError, planPutBack } from '@coracle/backup'
import type { Deployment } from './deployment.ts'
import { readState, type State, VOLATILE } from './history.ts'
import { drawVolatileKey } from './leases.ts'

/** Writes or deletes a key that `putBack` restores. */
export async function editVolatileKey(deployment: Deployment): Promise<void> {
  const { random } = deployment.world
  const key = drawVolatileKey(deployment)
  await deployment.write(
    random.chance(0.3) ? { delete: key } : { put: key, value: `${random.next()}` },
  )
}

export async function putBack(deployment: Deployment): Promise<void> {
  const { world, history, auditor } = deployment
  const { random } = world
  const at = new Date(world.timeOfDay() - random.whole(0, 10_000))
  const saved = await auditor.restore(random.chance(0.5) ? { at } : {})
  if (saved instanceof BackupError) return
  const options = { prefix: VOLATILE, allowStale: random.chance(0.5) }
  const plan = await deployment.call(history, (client) =>
    planPutBack(client, saved.backup, options),
  )
  if (plan === null) return world.record('put-back: not planned', '')
  const isEmpty = plan.changes.length === 0
  if (saved.backup.mayBeStale && !options.allowStale && !isEmpty)
    world.violated('safe put-back', 'the plan uses a state that may lack earlier writes')
  if (random.chance(0.5)) await editVolatileKey(deployment)
  const applied = await deployment.call(history, () => plan.apply())
  if (applied === null) return world.record('put-back: not applied', '')
  // The few keys fit in one transaction. The read fails if the revisions are already compacted.
  const { revisionBefore } = applied
  const states = await deployment.call(history, async (client) => ({
    planned: await readState(client, plan.revision),
    before: await readState(client, revisionBefore),
    after: await readState(client, revisionBefore + (isEmpty ? 0 : 1)),
  }))
  if (states === null) return
  world.record(isEmpty ? 'put-back: no changes' : 'put-back: applied', `after ${revisionBefore}`)
  const problem = compare({ ...states, saved })
  if (problem !== null) world.violated('safe put-back', problem)
}

/**
 * Checks that `put-back` restored every key under the prefix, except leased keys and keys that
 * changed after the preview, and wrote no other key.
 */
function compare(states: Record<'saved' | 'planned' | 'before' | 'after', State>): string | null {
  for (const key of new Set(Object.values(states).flatMap(({ pairs }) => [...pairs.keys()]))) {
    const [saved, planned] = [states.saved.pairs.get(key), states.planned.pairs.get(key)]
    const [before, after] = [states.before.pairs.get(key), states.after.pairs.get(key)]
    const isRestored =
      key.startsWith(VOLATILE) &&
      (saved ?? planned)?.lease === 0n &&
      before?.modRevision === planned?.modRevision
    if (isRestored && after?.text !== saved?.text) return `${key} was not restored`
    if (!isRestored && after?.modRevision !== before?.modRevision) return `${key} was overwritten`
  }
  return null
}
