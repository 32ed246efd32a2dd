/** Layout of nodes and messages, relative to the centre of the ring. */
import type { NodeId } from '@coracle/raft-core'
import type { NodeView } from '@coracle/simulator/scenario'

export interface Point {
  readonly x: number
  readonly y: number
}

export const VIEW_BOX = '-330 -250 660 480'

export function seatOf(id: NodeId, nodes: readonly NodeView[]): Point {
  const angle = (2 * Math.PI * nodes.findIndex((node) => node.id === id)) / nodes.length
  return { x: 245 * Math.sin(angle), y: -170 * Math.cos(angle) - 10 }
}

/**
 * Interpolates between two points by the fraction `share`, then offsets the result `aside` pixels
 * to the right.
 */
export function between(
  from: Point,
  to: Point,
  { share, aside }: { share: number; aside: number },
): Point {
  const [x, y] = [to.x - from.x, to.y - from.y]
  const shift = aside / Math.hypot(x, y)
  return { x: from.x + x * share - y * shift, y: from.y + y * share + x * shift }
}

export const pixels = ({ x, y }: Point): string => `${x}px ${y}px`
