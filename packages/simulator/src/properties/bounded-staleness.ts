import type { LogIndex } from '@coracle/raft-core'
import type { Property, Request } from '../observers/observer.ts'

/** The tolerance for floating-point errors when times are compared. */
const NO_TIME_MS = 1e-6

/**
 * Checks non-linearizable reads. A read with a minimum index must see all writes up to that index.
 * A read with `maxLagMs` must see all writes acknowledged more than `maxLagMs` ago, as measured by
 * the node's clock.
 */
export const boundedStaleness: Property = {
  name: 'bounded staleness',
  watch(violated, world) {
    /** The highest acknowledged log index over time. */
    let steps: { readonly time: number; readonly index: LogIndex }[] = []
    /** The indexes of all applied commands, in order. */
    let commands: LogIndex[] = []
    const reached = new Map<string, LogIndex>()
    const floors = new Map<Request, LogIndex>()
    const acknowledgedBefore = (time: number): LogIndex =>
      steps.findLast((step) => step.time < time - NO_TIME_MS)?.index ?? 0
    return {
      started: ({ id }) => reached.set(id, 0),
      restored: ({ id }, index) => reached.set(id, index),
      reached: ({ id }, index) => reached.set(id, index),
      applied(_, { index }) {
        if (index > (commands.at(-1) ?? 0)) commands.push(index)
      },
      asked(request) {
        const { kind, consistency, life, calledAt } = request
        if (kind !== 'read' || consistency === 'linearizable') return
        if ('atLeast' in consistency) floors.set(request, consistency.atLeast)
        else
          floors.set(
            request,
            acknowledgedBefore(calledAt - consistency.maxLagMs * world.driftOf(life.id)),
          )
      },
      answered(request, ending) {
        const floor = floors.get(request) ?? 0
        floors.delete(request)
        if (ending.type !== 'done' || (request.kind !== 'read' && request.kind !== 'propose'))
          return
        const { index } = ending
        if (index > (steps.at(-1)?.index ?? 0)) steps.push({ time: world.now(), index })
        if (request.kind !== 'read') return
        const { id } = request.life
        const asked = JSON.stringify(request.consistency)
        if (index < floor) violated(`${id} read at ${index}, but ${asked} requires ${floor}`)
        const last = commands.findLast((command) => command <= index) ?? 0
        if ((reached.get(id) ?? 0) < last)
          violated(`${id} permitted a read at ${index}, but has applied only ${reached.get(id)}`)
      },
      recovered({ kept }) {
        steps = steps.filter((step) => step.index <= kept)
        commands = commands.filter((index) => index <= kept)
      },
    }
  },
}
