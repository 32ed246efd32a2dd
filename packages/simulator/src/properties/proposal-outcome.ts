import type { Position } from '@coracle/raft-core'
import { didNotHappen, type Property } from '../observers/observer.ts'
import { numberOf } from '../machine/observed-machine.ts'

/**
 * An acknowledged proposal is applied exactly once, at the returned position. A dropped proposal is
 * never applied.
 */
export const proposalOutcome: Property = {
  name: 'one outcome per proposal',
  watch(violated) {
    const applied = new Map<number, Position>()
    const dropped = new Set<number>()
    const answered = new Set<number>()
    return {
      recovered({ kept }) {
        // After recovery from quorum loss, a proposal reported as dropped may still be applied. Its
        // entry may have been overwritten on the other nodes but not on the survivor.
        dropped.clear()
        for (const [number, { index }] of applied) if (index > kept) applied.delete(number)
      },
      applied({ id }, command) {
        const { index, term } = command
        const number = numberOf(command)
        const before = applied.get(number)
        if (before !== undefined && before.index !== index)
          violated(`proposal ${number} is applied at ${before.index} and at ${index}`)
        if (dropped.has(number)) violated(`${id} applies proposal ${number}, which was dropped`)
        applied.set(number, { term, index })
      },
      answered({ kind, number, life }, ending) {
        if (kind !== 'propose') return
        if (answered.has(number)) violated(`proposal ${number} is answered twice`)
        answered.add(number)
        const place = applied.get(number)
        if (ending.type === 'done' && (place?.index !== ending.index || place.term !== ending.term))
          violated(
            `${life.id} answered that proposal ${number} is at ${ending.term}/${ending.index}: it is not`,
          )
        if (!didNotHappen(ending)) return
        dropped.add(number)
        if (place !== undefined)
          violated(`${life.id} answered that proposal ${number} was dropped, but it was applied`)
      },
    }
  },
}
