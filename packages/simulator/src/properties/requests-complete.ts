import type { Property, Request } from '../observers/observer.ts'

/** Every request completes with a result or a known error code. */
export const requestsComplete: Property = {
  name: 'every request completes',
  watch(violated, world) {
    const open = new Set<Request>()
    return {
      asked: (request) => open.add(request),
      answered(request, ending) {
        open.delete(request)
        if (ending.type === 'failed' && !CODES.includes(ending.code))
          violated(`a ${request.kind} at ${request.life.id} failed with ${ending.code}`)
      },
      ended(core) {
        for (const { kind, life, calledAt } of open)
          if (core.includes(life.id))
            violated(
              `a ${kind} at ${life.id} is open since ${calledAt.toFixed(1)}; now is ${world.now().toFixed(1)}`,
            )
      },
    }
  },
}

const CODES: readonly string[] = [
  'NOT_LEADER',
  'PROPOSAL_DROPPED',
  'PROPOSAL_TOO_LARGE',
  'OUTCOME_UNKNOWN',
  'UNAVAILABLE',
  'MEMBERSHIP_CHANGE_PENDING',
  'MEMBERSHIP_CHANGE_REFUSED',
  'STOPPED',
]
