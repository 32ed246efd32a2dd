/** Dialogs for retrying and discarding jobs. */
import type { Job, RequestOf } from '../api.ts'
import { counted } from '../data/format.ts'
import { request } from '../data/request.ts'
import { Fields } from '../database/json.tsx'
import { Dialog, isDismissed } from '../parts/dialog.tsx'

export type Target = Pick<RequestOf<'jobs'>, 'database' | 'queue'>
type DeadVerb = RequestOf<'changeDeadJob'>['verb']

const RETRY = {
  confirm: 'Retry',
  effect: 'is requeued immediately, and its attempt count is reset',
}
const DISCARD = { confirm: 'Discard', effect: 'is deleted, and no worker will run it' }
const PARTIAL = 'Some jobs may already have been processed. Run this again to process the rest.'

export function JobDialog({
  target,
  job,
  verb,
}: {
  target: Target
  job: Job
  verb: DeadVerb | 'cancel'
}) {
  const { confirm, effect } = verb === 'retry' ? RETRY : DISCARD
  const id = job.id ?? ''
  const action = (): Promise<null> =>
    verb === 'cancel'
      ? request('cancelJob', { ...target, id, dueAt: job.due?.at ?? 0, group: job.group })
      : request('changeDeadJob', { ...target, id, verb })
  return (
    <Dialog
      title={`${confirm} this job?`}
      confirm={confirm}
      isDestructive={verb !== 'retry'}
      action={action}
    >
      <p class="key">{id}</p>
      <p class="listing">
        <Fields cells={job.payload} />
      </p>
      <p class="muted">The job {effect}.</p>
    </Dialog>
  )
}

export function AllDeadDialog({
  count,
  ...change
}: RequestOf<'changeDeadJobs'> & { count: number }) {
  const { confirm, effect } = change.verb === 'retry' ? RETRY : DISCARD
  const action = async (): Promise<void> => {
    let after: string | undefined
    do after = (await request('changeDeadJobs', { ...change, after })).next ?? undefined
    while (after !== undefined && !isDismissed.value)
  }
  return (
    <Dialog
      title={`${confirm} all dead jobs in ${change.queue}?`}
      confirm={`${confirm} ${counted(count, 'job')}`}
      isDestructive={change.verb !== 'retry'}
      action={action}
      outcomes={{ 'not-applied': PARTIAL, unknown: PARTIAL }}
    >
      <p>Each job {effect}. Jobs that fail from now on are not affected.</p>
      <p class="muted">
        Jobs are processed in batches. If you close the dialog or a batch fails, completed batches
        are not rolled back.
      </p>
    </Dialog>
  )
}
