import type { Entry } from '@coracle/raft-core'
import type { NodeView } from '@coracle/simulator/scenario'
import { useEffect, useRef } from 'preact/hooks'
import { colourOf, labelOfEntry } from '../explain/labels.ts'
import { leaderOf } from '../run/moves.ts'
import { frame, frameBefore } from './player.ts'

const MIN_COLUMNS = 5
/** Number of columns that fit on a phone screen. Longer logs auto-scroll to the end. */
const VISIBLE_COLUMNS = 3

export function Logs() {
  const { nodes } = frame.value
  const length = Math.max(...nodes.map(({ log }) => log.length))
  const columns = Array.from({ length: Math.max(MIN_COLUMNS, length) }, (_, at) => at)
  const scroller = useRef<HTMLDivElement>(null)
  useEffect(() => {
    scroller.current?.scrollTo({
      left: length > VISIBLE_COLUMNS ? scroller.current.scrollWidth : 0,
    })
  }, [length])
  return (
    <section class="card logs" aria-label="Logs">
      <header>
        <h2>Logs</h2>
        <span class="row muted legend" style={colourOf(2)}>
          number and colour show the term
          <span class="row">
            <i class="entry" /> uncommitted <i class="entry" data-committed="true" /> committed
          </span>
        </span>
      </header>
      <div class="scrolls" tabIndex={0} ref={scroller}>
        <table>
          <thead>
            <tr>
              <th>index</th>
              {columns.map((at) => (
                <th key={at}>#{at + 1}</th>
              ))}
              <th class="number" title="Commit index">
                commit
              </th>
            </tr>
          </thead>
          <tbody>
            {nodes.map((node) => (
              <Row key={node.id} node={node} columns={columns} />
            ))}
          </tbody>
          <tfoot>
            <Copies columns={columns} />
          </tfoot>
        </table>
      </div>
    </section>
  )
}

/**
 * Shows how many voters store each entry in the leader's log. During joint consensus, old and new
 * voters get separate rows.
 */
function Copies({ columns }: { columns: readonly number[] }) {
  const leader = leaderOf(frame.value)
  if (leader === undefined)
    return (
      <tr>
        <th scope="row">no leader</th>
        <td colSpan={columns.length} />
        <td />
      </tr>
    )
  const { voters, outgoing } = leader.membership
  const halves =
    outgoing.length === 0
      ? { 'stored on': voters }
      : { 'old voters': outgoing, 'new voters': voters }
  const holders = (at: number) =>
    frame.value.nodes.filter(({ log }) => log[at]?.term === leader.log[at]?.term)
  return Object.entries(halves).map(([name, ids]) => (
    <tr key={name}>
      <th scope="row" title={`How many voters store ${leader.id}'s entry`}>
        {name}
      </th>
      {columns.map((at) => (
        <td key={at}>
          {leader.log[at] &&
            `${holders(at).filter(({ id }) => ids.includes(id)).length} of ${ids.length}`}
        </td>
      ))}
      <td class="number">{outgoing.length > 0 && ids.join(' ')}</td>
    </tr>
  ))
}

function Row({
  node: { id, role, log, commitIndex },
  columns,
}: {
  node: NodeView
  columns: readonly number[]
}) {
  const before = frameBefore.value.nodes.find((node) => node.id === id)
  return (
    <tr class={role}>
      <th scope="row">
        <b>{id}</b> {role !== 'follower' && role}
      </th>
      {columns.map((at) => (
        <Cell key={at} entry={log[at]} before={before?.log[at]} isCommitted={at < commitIndex} />
      ))}
      <td class="number">{commitIndex}</td>
    </tr>
  )
}

function Cell({
  entry,
  before,
  isCommitted,
}: {
  entry: Entry | undefined
  before: Entry | undefined
  isCommitted: boolean
}) {
  return (
    <td>
      {entry === undefined ? (
        <span class="slot" />
      ) : (
        <span
          key={entry.term}
          class="entry"
          data-committed={isCommitted}
          style={colourOf(entry.term)}
        >
          <b>{entry.term}</b> <small>{labelOfEntry(entry)}</small>
        </span>
      )}
      {before !== undefined && before.term !== entry?.term && <mark>was {before.term}</mark>}
    </td>
  )
}
