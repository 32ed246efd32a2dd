/** The linearizability model of the kv simulation: `keyValue()`, with counters and expiring keys. */
import { keyValue, type KeyValueInput, type Model } from '@coracle/linearizability'

/** With `expires`, a write attaches the key's lease. `expire` revokes that lease. */
export type KvInput =
  | (KeyValueInput & { readonly expires?: boolean })
  | AddInput
  | { readonly type: 'expire'; readonly key: string }

interface AddInput {
  readonly type: 'add'
  readonly key: string
  readonly by: number
  readonly min: number
  readonly max: number
  readonly expires: boolean
  readonly isInTxn: boolean
}

/** An addition returns its sum or its error code, and `expire` null. The rest return the previous value. */
export type KvOutput = string | null

interface State {
  readonly value: string | null
  readonly expires: boolean
}

const MISSING: State = { value: null, expires: false }

export function kvModel(): Model<State, KvInput, KvOutput> {
  const plain = keyValue()
  return {
    initial: MISSING,
    objectOf: ({ key }) => key,
    identify: (state) => JSON.stringify(state),
    step(state, input, output) {
      if (input.type === 'expire') return { state: state.expires ? MISSING : state }
      if (input.type === 'add') {
        const { next, expected } = add(state, input)
        return output === undefined || output === expected ? { state: next } : null
      }
      const stepped = plain.step(state.value, input, output)
      if (stepped === null) return null
      const isRead =
        input.type === 'get' || (input.type === 'compare-and-set' && input.from !== state.value)
      return { state: isRead ? state : { value: stepped.state, expires: input.expires === true } }
    },
  }
}

function add(state: State, input: AddInput): { readonly next: State; readonly expected: string } {
  const text = state.value ?? '0'
  if (String(Number.parseInt(text)) !== text) return { next: state, expected: 'NOT_AN_INTEGER' }
  const sum = Number(text) + input.by
  if (sum < input.min || sum > input.max) return { next: state, expected: 'OUT_OF_RANGE' }
  const { expires } = state.value === null ? input : state
  return { next: { value: `${sum}`, expires }, expected: `${sum}` }
}
