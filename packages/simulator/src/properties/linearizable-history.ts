import { checkLinearizability } from '@coracle/linearizability'
import type { Recorded } from '../observers/observer.ts'
import type { Property } from '../observers/observer.ts'
import { numberOf } from '../machine/observed-machine.ts'

/** Search limit. Most histories need a few thousand steps; an inconclusive search is only counted. */
const MAX_STEPS = 200_000

/**
 * The client history is linearizable. An unacknowledged write is treated as completing when it was
 * first applied, and is omitted if it was never applied.
 */
export const linearizableHistory: Property = {
  name: 'linearizability',
  watch(violated, world, count) {
    const { model } = world.workload
    if (model === undefined) return {}
    const history: Recorded[] = []
    const firstApplied = new Map<number, number>()
    let isOver = false
    const check = (): void => {
      const known = history.flatMap(({ number, operation }) => {
        if (operation.output !== undefined) return [operation]
        const returnedAt = firstApplied.get(number)
        return returnedAt === undefined ? [] : [{ ...operation, returnedAt }]
      })
      const verdict = checkLinearizability(model, known, { maxSteps: MAX_STEPS })
      count?.(
        `linearizability: ${verdict.linearizable === 'unknown' ? 'inconclusive' : 'conclusive'}`,
      )
      if (verdict.linearizable === false) violated(verdict.explanation)
    }
    return {
      recovered() {
        // Recovery from quorum loss can lose writes, so check only the history before the recovery.
        check()
        isOver = true
      },
      applied(_, command) {
        const number = numberOf(command)
        if (!firstApplied.has(number))
          firstApplied.set(number, Math.round(world.now() * 1000) / 1000)
      },
      recorded(recorded) {
        history.push(recorded)
      },
      ended() {
        if (!isOver) check()
      },
    }
  },
}
