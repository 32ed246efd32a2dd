/**
 * Runs get, put, delete and compare-and-set operations on a few keys through all members, and
 * checks each key's history for linearizability. Switches to new keys regularly to bound memory
 * usage.
 */
import { setTimeout } from 'node:timers/promises'
import { ClientError } from '@coracle/etcd-client'
import {
  checkLinearizability,
  keyValue,
  type KeyValueInput,
  type KeyValueOutput,
  type Operation,
} from '@coracle/linearizability'
import type { KvClient } from '../kv-client.ts'
import type { Report } from '../report.ts'
import type { Target } from '../target.ts'
import type { WatchChecker } from './watch-checker.ts'

interface Register {
  readonly key: string
  readonly history: Operation<KeyValueInput, KeyValueOutput>[]
  /** Number of in-flight requests. */
  running: number
  /** Writes of unknown outcome: each makes the linearizability check more expensive. */
  unknown: number
  /** The last value read, for compare-and-set. */
  seen: string | null
}

/** The prefix of the keys that are checked for linearizability. */
export const REGISTERS = 'register/'

const CLIENTS = 8
const LIVE_REGISTERS = 4
const MAX_OPERATIONS = 200
const MAX_UNKNOWN = 8

/** Runs the workload until the signal aborts, then checks the remaining operation histories. */
export async function useRegisters(
  cluster: Pick<Target, 'anyClient'>,
  checker: Pick<WatchChecker, 'acknowledged'>,
  report: Report,
  signal: AbortSignal,
  { prefix = REGISTERS, concurrency = CLIENTS }: { prefix?: string; concurrency?: number } = {},
): Promise<void> {
  let made = 0
  const create = (): Register => ({
    key: `${prefix}${made++}`,
    history: [],
    running: 0,
    unknown: 0,
    seen: null,
  })
  const live = Array.from({ length: LIVE_REGISTERS }, create)
  let writes = 0

  const useOne = async (client: number): Promise<void> => {
    const place = Math.floor(Math.random() * live.length)
    const register = live[place] as Register
    const member = cluster.anyClient()
    const input = chooseInput(register, () => `${writes++}`)
    register.running += 1
    const isDone = await record({ register, member, input, client, checker, report })
    register.running -= 1
    const isOld = register.history.length >= MAX_OPERATIONS || register.unknown >= MAX_UNKNOWN
    if (isOld && live[place] === register) live[place] = create()
    if (!live.includes(register) && register.running === 0) check(register, report)
    // Back off if the member is unavailable.
    await setTimeout(isDone ? Math.random() * 10 : 50)
  }
  const clients = Array.from({ length: concurrency }, async (_, client) => {
    while (!signal.aborted) await useOne(client)
  })
  await Promise.all(clients)
  for (const register of live) check(register, report)
}

function chooseInput({ key, seen }: Register, newValue: () => string): KeyValueInput {
  const dice = Math.random()
  if (dice < 0.4) return { type: 'get', key }
  if (dice < 0.7) return { type: 'put', key, value: newValue() }
  if (dice < 0.95) return { type: 'compare-and-set', key, from: seen, to: newValue() }
  return { type: 'delete', key }
}

interface Call {
  readonly register: Register
  readonly member: KvClient
  readonly input: KeyValueInput
  readonly client: number
  readonly checker: Pick<WatchChecker, 'acknowledged'>
  readonly report: Report
}

/** Runs an operation, records it in the history and returns whether it succeeded. */
async function record({
  register,
  member,
  input,
  client,
  checker,
  report,
}: Call): Promise<boolean> {
  const calledAt = performance.now()
  try {
    const { found, wrote } = await carryOut(member, input)
    const returnedAt = performance.now()
    register.history.push({ input, calledAt, returnedAt, output: found, client })
    if (input.type === 'get') register.seen = found
    if (wrote !== null) checker.acknowledged(wrote.revision, input.key, wrote.value)
    report.count(input.type === 'get' ? 'reads' : 'writes acknowledged')
    return true
  } catch (error) {
    if (!(error instanceof ClientError)) throw error
    // The error guarantees that the operation was not applied, so leave it out of the history. The
    // linearizability check will fail if that guarantee was broken.
    if (error.outcome === 'not-applied') return false
    const { POSITIVE_INFINITY: returnedAt } = Number
    register.history.push({ input, calledAt, returnedAt, output: undefined, client })
    register.unknown += 1
    report.count('writes of unknown outcome')
    return false
  }
}

interface Outcome {
  /** The previous value. */
  readonly found: string | null
  readonly wrote: { readonly revision: number; readonly value: string } | null
}

async function carryOut(member: KvClient, input: KeyValueInput): Promise<Outcome> {
  const { key } = input
  switch (input.type) {
    case 'get':
      return { found: (await member.get(key))?.text ?? null, wrote: null }
    case 'put': {
      const { value } = input
      const { previous, revision } = await member.put(key, value, { previous: true })
      return { found: previous?.text ?? null, wrote: { revision, value } }
    }
    case 'delete': {
      const { previous } = await member.delete(key, { previous: true })
      return { found: previous?.[0]?.text ?? null, wrote: null }
    }
    case 'compare-and-set': {
      const { from, to: value } = input
      const { succeeded, revision, results } = await member.txn({
        compare: [from === null ? { key, createRevision: 0 } : { key, value: from }],
        success: [{ put: key, value }],
        failure: [{ get: key }],
      })
      if (succeeded) return { found: from, wrote: { revision, value } }
      return { found: results[0]?.[0]?.text ?? null, wrote: null }
    }
    case 'append':
      throw new TypeError('the server has no append')
  }
}

function check({ key, history }: Register, report: Report): void {
  const verdict = checkLinearizability(keyValue(), history)
  report.count('operations in checked histories', history.length)
  if (verdict.linearizable === 'unknown') report.count('histories with an unknown verdict')
  else if (verdict.linearizable) report.count('linearizable histories')
  else report.violation('linearizability', `${key}:\n${verdict.explanation}`)
}
