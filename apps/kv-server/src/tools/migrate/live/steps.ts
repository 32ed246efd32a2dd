/** Live migration steps that connect to both clusters. */
import { fetchRevision } from '@coracle/backup/internal'
import { explain } from '../../../base/log/explain.ts'
import type { Access } from '../operator/access.ts'
import { MigrationError } from '../operator/error.ts'
import { say } from '../operator/say.ts'
import { connect } from './cluster.ts'
import { compareKeys, compareUsers } from './compare.ts'
import { abort, FINISHED, HOW_TO_FINISH } from './completion.ts'
import { migrateLive, type MigrationOptions } from './live-migration.ts'
import type { Clusters, Target } from './target.ts'

export type Step = MigrationOptions['mode'] | 'compare' | 'abort'

export async function runStep(
  step: Step,
  {
    from,
    target,
    signal,
  }: { readonly from: Access; readonly target: Target; readonly signal: AbortSignal },
): Promise<void> {
  const { phase } = await target.state()
  if (phase === 'finished' && step !== 'compare' && step !== 'abort') return say(FINISHED)
  await using source = await connect(from).catch((cause: unknown) => {
    const advice = phase === 'switched' ? `. The switch is done. ${HOW_TO_FINISH}` : ''
    throw new MigrationError(`the old cluster: ${explain(cause)}${advice}`, { cause })
  })
  if (step === 'compare') await compare({ source, target }, signal)
  else if (step === 'abort') await abort({ source, target })
  else await migrateLive({ source, target }, { mode: step, signal })
}

async function compare(clusters: Clusters, signal: AbortSignal): Promise<void> {
  const revision = await compareKeys(clusters, signal)
  await compareUsers(clusters)
  say(`The clusters have the same users and roles, and the same keys at revision ${revision}.
The old cluster is at revision ${await fetchRevision(clusters.source)}, and the new one at ${await fetchRevision(clusters.target)}.`)
}
