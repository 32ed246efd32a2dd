import type { Cluster } from '../api.ts'
import { nameOf, roleOf } from './roles.ts'

const RING = 92
const MAX_NAME = 14

/**
 * Draws the members in a ring, each connected to the leader. Positions are stable across leader
 * changes.
 */
export function Topology({ cluster }: { cluster: Cluster }) {
  const nodes = cluster.members.map((member, at, { length }) => {
    const angle = (2 * Math.PI * at) / length
    const radius = length === 1 ? 0 : RING
    const name = nameOf(cluster, member.id)
    return {
      name,
      ...roleOf(cluster, member),
      x: radius * Math.sin(angle),
      y: -radius * Math.cos(angle),
    }
  })
  const leader = nodes.find(({ role }) => role === 'Leader')
  return (
    <svg
      class="topology"
      viewBox="-150 -152 300 296"
      role="img"
      aria-label={nodes.map(({ name, role }) => `${name}: ${role}`).join(', ')}
    >
      <circle class="ring" r={RING} />
      {leader &&
        nodes.map(({ x, y, tone }) => (
          <line class={tone} x1={leader.x} y1={leader.y} x2={x} y2={y} />
        ))}
      {nodes.map(({ name, tone, x, y }) => (
        <g class={tone} transform={`translate(${x} ${y})`}>
          <circle class="halo" r="30" />
          <circle r="23" />
          <path
            d={
              tone === 'critical'
                ? 'M-6-6L6 6M6-6L-6 6'
                : 'M-9-9h18v7H-9zM-9 2h18v7H-9zM-5-5.5h.01M-5 5.5h.01'
            }
          />
          <text y={y < 0 ? -37 : 46}>
            {name.length > MAX_NAME
              ? `…${name.slice(1 - MAX_NAME).replace(/^\p{Surrogate}/u, '')}`
              : name}
          </text>
        </g>
      ))}
    </svg>
  )
}
