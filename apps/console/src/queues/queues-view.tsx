import type { Jobs, Key, Queue } from '../api.ts'
import { duration, number } from '../data/format.ts'
import { hrefOf, route } from '../data/route.ts'
import { Frame, ReadOnlyNotice } from '../database/frame.tsx'
import { Pager, usePages } from '../database/pages.tsx'
import { WriteButton } from '../parts/dialog.tsx'
import { Card, Fact } from '../parts/layout.tsx'
import { Empty, Loaded } from '../parts/states.tsx'
import { AllDeadDialog } from './dialogs.tsx'
import { JobList, type State } from './jobs.tsx'

const STATES = {
  waiting: { title: 'Waiting', note: 'due now or later' },
  running: { title: 'Running', note: 'claimed by a worker' },
  dead: { title: 'Dead', note: 'out of attempts' },
} satisfies Record<State, unknown>
const ORDER = Object.keys(STATES) as State[]

export function QueuesView() {
  const state = ORDER.find((each) => each === route.value.tab) ?? 'waiting'
  return (
    <Frame
      view="queues"
      title="Queues"
      about="Waiting, running and failed jobs"
      list={({ queues }) => queues}
      summarize={({ waiting, running, dead }) => (
        <>
          {dead > 0 && <span class="badge critical">{number(dead)} dead</span>}
          <span class="muted number">{number(waiting + running)}</span>
        </>
      )}
      none="A queue appears here after its first job is added."
    >
      {(queue, database, { obstacle }) => (
        <QueuePane database={database} queue={queue} state={state} obstacle={obstacle} />
      )}
    </Frame>
  )
}

function QueuePane(props: { database: Key; queue: Queue; state: State; obstacle: string | null }) {
  const { database, queue, state, obstacle } = props
  const target = { database, queue: queue.name }
  const pages = usePages('jobs', { ...target, state })
  const { revision = 0, oldest } = pages.query.data ?? {}
  const all = { ...target, revision, count: queue.dead }
  const hasDead = state === 'dead' && queue.dead > 0 && revision > 0
  const actions = hasDead && obstacle === null && (
    <>
      <WriteButton dialog={<AllDeadDialog {...all} verb="retry" />}>Retry all</WriteButton>
      <WriteButton dialog={<AllDeadDialog {...all} verb="discard" />}>Discard all</WriteButton>
    </>
  )
  return (
    <>
      <ReadOnlyNotice reason={obstacle} />
      <dl class="figures">
        {ORDER.map((each) => (
          <Fact label={STATES[each].title} note={STATES[each].note}>
            <span class={each === 'dead' && queue.dead > 0 ? 'failed' : undefined}>
              {number(queue[each])}
            </span>
          </Fact>
        ))}
        <Oldest oldest={oldest} />
      </dl>
      <Card title={queue.name} aside={actions}>
        <nav class="tabs" aria-label="State">
          {ORDER.map((tab) => (
            <a
              href={hrefOf('queues', { database, name: queue.name, tab })}
              aria-current={tab === state}
            >
              {STATES[tab].title}
            </a>
          ))}
        </nav>
        <Loaded query={pages.query}>
          {({ jobs }) => (
            <>
              {jobs.length > 0 ? (
                <JobList
                  key={pages.cursors.length}
                  target={target}
                  state={state}
                  jobs={jobs}
                  mayChange={obstacle === null}
                />
              ) : (
                <Empty icon="queues" title={`No ${state} jobs`} />
              )}
              <Pager pages={pages} shown={jobs.length} count={queue[state]} />
            </>
          )}
        </Loaded>
      </Card>
    </>
  )
}

function Oldest({ oldest }: { oldest: Jobs['oldest'] | undefined }) {
  if (!oldest || oldest.ageMs < 0)
    return (
      <Fact
        label="Oldest waiting"
        note={oldest ? `next job due in ${duration(-oldest.ageMs)}` : ''}
      >
        –
      </Fact>
    )
  return (
    <Fact
      label="Oldest waiting"
      note={oldest.isExact ? 'since it was due' : 'not all groups were checked'}
    >
      {duration(oldest.ageMs)}
    </Fact>
  )
}
