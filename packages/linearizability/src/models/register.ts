import { checkInput } from '../arguments.ts'
import type { Model } from '../model.ts'

/** An operation on a register, which holds a single value that may be `null`. */
export type RegisterInput =
  | { readonly type: 'read' }
  | { readonly type: 'write'; readonly value: string | null }
  | { readonly type: 'compare-and-set'; readonly from: string | null; readonly to: string | null }

/**
 * The result of a register operation. A read returns the value, a write returns null, and a
 * compare-and-set returns whether it succeeded.
 */
export type RegisterOutput = string | null | boolean

const FIELDS = { read: [], write: ['value'], 'compare-and-set': ['from', 'to'] }

/** A single register with an initial value. */
export function register(
  initial: string | null = null,
): Model<string | null, RegisterInput, RegisterOutput> {
  return {
    initial,
    step(state, input, output) {
      checkInput(input, FIELDS)
      switch (input.type) {
        case 'read':
          return output === undefined || output === state ? { state } : null
        case 'write':
          return { state: input.value }
        case 'compare-and-set': {
          const isSet = state === input.from
          if (output !== undefined && output !== isSet) return null
          return { state: isSet ? input.to : state }
        }
      }
    },
    identify: (state) => JSON.stringify(state),
    describe(input, output) {
      const answer = output === undefined ? '?' : JSON.stringify(output)
      switch (input.type) {
        case 'read':
          return `read: ${answer}`
        case 'write':
          return `write ${JSON.stringify(input.value)}`
        case 'compare-and-set':
          return `set ${JSON.stringify(input.to)} if ${JSON.stringify(input.from)}: ${answer}`
      }
    },
  }
}
