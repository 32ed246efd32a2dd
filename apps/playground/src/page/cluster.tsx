import type { NodeView } from '@coracle/simulator/scenario'
import { colourOf } from '../explain/labels.ts'
import { isRunning } from '../run/moves.ts'
import { Explanation } from './explanation.tsx'
import { Messages } from './messages.tsx'
import { frame, selected, selectedId } from './player.ts'
import { pressable } from './pressable.ts'
import { pixels, seatOf, VIEW_BOX } from './ring.ts'

const HELP =
  'The ring around a node is its election timer. Click a node to select it, or a message to drop it.'

export function Cluster() {
  const { nodes } = frame.value
  return (
    <>
      <Explanation />
      <p class="muted">{HELP}</p>
      <svg viewBox={VIEW_BOX}>
        {nodes.flatMap((node, at) =>
          nodes.slice(0, at).map(({ id }) => {
            const [from, to] = [seatOf(node.id, nodes), seatOf(id, nodes)]
            return (
              <path
                key={node.id + id}
                class={node.cutFrom.includes(id) ? 'link cut' : 'link'}
                d={`M${from.x} ${from.y}L${to.x} ${to.y}`}
              />
            )
          }),
        )}
        <Messages />
        {nodes.map((node) => (
          <Node key={node.id} node={node} />
        ))}
      </svg>
    </>
  )
}

function Node({ node }: { node: NodeView }) {
  const { id, role, term, electionElapsed, electionTimeout } = node
  const seat = seatOf(id, frame.value.nodes)
  return (
    <g
      class={`node ${role}`}
      style={{ ...colourOf(term), translate: pixels(seat) }}
      aria-pressed={id === selected.value?.id}
      {...pressable(`${id}, term ${term}, ${captionOf(node)}`, () => (selectedId.value = id))}
    >
      <title>{`voted for ${node.votedFor ?? 'nobody'}; applied ${node.applied.join(' ') || 'nothing'}`}</title>
      <circle class="halo" r="45" />
      {isRunning(node) && role !== 'leader' && (
        <circle
          class="timer"
          r="38"
          pathLength="1"
          style={{ strokeDashoffset: String(electionElapsed / electionTimeout) }}
        />
      )}
      <circle class="body" r={role === 'leader' ? 38 : 32} />
      {role === 'leader' && <path class="crown" d="M-9-19l-2-10 6 4 5-7 5 7 6-4-2 10z" />}
      <text class="name" y="-6">
        {id}
      </text>
      <text y="13"> term {term} </text>
      <text class="role" y={seat.y < -20 ? -56 : 57}>
        <tspan class="wide">{captionOf(node)}</tspan>
        <tspan class="narrow">{captionOf(node, { isShort: true })}</tspan>
      </text>
    </g>
  )
}

function captionOf(
  { id, role, votes, log, membership }: NodeView,
  { isShort = false } = {},
): string {
  const unit = votes.length === 1 ? 'vote' : 'votes'
  if (role === 'pre-candidate' && isShort) return `${votes.length} pre-${unit}`
  if (role === 'candidate' || role === 'pre-candidate')
    return `${isShort ? '' : `${role}, `}${votes.length} ${unit}`
  if (role !== 'follower') return role
  if (log.length === 0) return 'waiting to join'
  return membership.learners.includes(id) ? 'learner' : role
}
