import { useState } from 'preact/hooks'
import type { Job, RequestOf } from '../api.ts'
import { ago, counted, duration } from '../data/format.ts'
import { Drawer } from '../database/drawer.tsx'
import { Fields, Json } from '../database/json.tsx'
import { WriteButton } from '../parts/dialog.tsx'
import { Icon } from '../parts/icon.tsx'
import { JobDialog, type Target } from './dialogs.tsx'

export type State = RequestOf<'jobs'>['state']

interface ListProps {
  target: Target
  state: State
  jobs: readonly Job[]
  mayChange: boolean
}

const VERBS = { waiting: ['cancel'], running: [], dead: ['retry', 'discard'] } as const

export function JobList({ target, state, jobs, mayChange }: ListProps) {
  const [chosen, choose] = useState<Job | null>(null)
  return (
    <>
      <ul class="jobs" aria-label="Jobs">
        {jobs.map((job) => (
          <li key={job.stored} aria-current={job.stored === chosen?.stored}>
            <div>
              <button class="opener" onClick={() => choose(job)}>
                <Fields cells={job.payload} />
              </button>
              <Facts job={job} state={state} />
              {job.failure && <Failure {...job.failure} />}
            </div>
            <div class="row">
              {mayChange &&
                job.id !== null &&
                VERBS[state].map((verb) => (
                  <WriteButton
                    kind="small"
                    dialog={<JobDialog target={target} job={job} verb={verb} />}
                  >
                    {verb === 'retry' ? 'Retry' : 'Discard'}
                  </WriteButton>
                ))}
            </div>
          </li>
        ))}
      </ul>
      {chosen && (
        <Drawer
          title={chosen.id ?? chosen.stored}
          stored={chosen.stored}
          missingTitle={`This job is no longer ${state}`}
          close={() => choose(null)}
        />
      )}
    </>
  )
}

function Facts({
  job: { id, attempts, key, group, due, failure },
  state,
}: {
  job: Job
  state: State
}) {
  const failedMs = failure?.ageMs ?? null
  return (
    <p class="row muted">
      {id === null && <span class="badge critical">malformed</span>}
      {due && due.ageMs < 0 && <span class="badge accent">due in {duration(-due.ageMs)}</span>}
      {due && due.ageMs >= 0 && <span>due {ago(due.ageMs)}</span>}
      {failedMs !== null && <span>failed {ago(failedMs)}</span>}
      {attempts > 0 && (
        <span>{state === 'running' ? `attempt ${attempts}` : counted(attempts, 'attempt')}</span>
      )}
      {group !== undefined && (
        <span>
          group <bdi>{group}</bdi>
        </span>
      )}
      {key !== undefined && (
        <span>
          key <Json text={key} />
        </span>
      )}
    </p>
  )
}

function Failure({ error, cause }: { error: string; cause: string }) {
  return (
    <p class="failure">
      <Icon name="critical" />
      <span>
        <bdi>{error}</bdi>
        {cause && (
          <small>
            caused by <bdi>{cause}</bdi>
          </small>
        )}
      </span>
    </p>
  )
}
