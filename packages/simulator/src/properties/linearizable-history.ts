import { checkLinearizability } from '@coracle/linearizability'
import type { Recorded } from '../observers/observer.ts'
import type { Property } from '../observers/observer.ts'
import { numberOf } from '../machine/observed-machine.ts'

/** Nearly every history takes a few thousand steps. The others are left to the other properties. */
const MAX_STEPS = 200_000

/**
 * The clients' history is linearizable. Of a write without an answer, the simulation knows more than its
 * client: it took effect before any node applied it, or never.
 */
export const linearizableHistory: Property = {
  name: 'linearizability',
  watch(violated, world) {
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
      if (verdict.linearizable === false) violated(verdict.explanation)
    }
    return {
      recovered() {
        // The lost part of the history cannot be explained any more: check what was before it.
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
