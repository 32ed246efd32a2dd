/** The linearizability model of the kv simulation: `keyValue()`, with counters and expiring keys. */
import { keyValue, type KeyValueInput, type Model } from '@coracle/linearizability'

/** Each key has two leases. */
export type KeyLease = 1 | 2

/**
 * With `expires`, a write attaches the key's first lease. `expire` revokes a lease, and `refresh` moves the
 * key to `lease` if it has the other one.
 */
export type KvInput =
  | (KeyValueInput & { readonly expires?: boolean })
  | AddInput
  | { readonly type: 'expire'; readonly key: string; readonly lease: KeyLease }
  | { readonly type: 'refresh'; readonly key: string; readonly lease: KeyLease }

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
  readonly lease: KeyLease | null
}

const MISSING: State = { value: null, lease: null }

export function kvModel(): Model<State, KvInput, KvOutput> {
  const plain = keyValue()
  return {
    initial: MISSING,
    objectOf: ({ key }) => key,
    identify: (state) => JSON.stringify(state),
    step(state, input, output) {
      if (input.type === 'expire') return { state: state.lease === input.lease ? MISSING : state }
      if (input.type === 'refresh') {
        if (output !== undefined && output !== state.value) return null
        return { state: state.lease === null ? state : { ...state, lease: input.lease } }
      }
      if (input.type === 'add') {
        const { next, expected } = add(state, input)
        return output === undefined || output === expected ? { state: next } : null
      }
      const stepped = plain.step(state.value, input, output)
      if (stepped === null) return null
      const isRead =
        input.type === 'get' || (input.type === 'compare-and-set' && input.from !== state.value)
      return { state: isRead ? state : { value: stepped.state, lease: input.expires ? 1 : null } }
    },
  }
}

function add(state: State, input: AddInput): { readonly next: State; readonly expected: string } {
  const text = state.value ?? '0'
  if (String(Number.parseInt(text)) !== text) return { next: state, expected: 'NOT_AN_INTEGER' }
  const sum = Number(text) + input.by
  if (sum < input.min || sum > input.max) return { next: state, expected: 'OUT_OF_RANGE' }
  const lease = state.value === null && input.expires ? 1 : state.lease
  return { next: { value: `${sum}`, lease }, expected: `${sum}` }
}
