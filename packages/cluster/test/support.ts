import type { StateMachine } from '@coracle/raft-core'
import { memoryStorage } from '@coracle/storage-memory'
import { extendElectionTimeout, REAL_TICKS } from '@coracle/tooling-test-support'
import { virtualTime } from '@coracle/test-clock'
import { memoryNetwork } from '@coracle/transport-memory'
import { onTestFinished } from 'vitest'
import {
  type ClusterOptions,
  inProcessNetwork,
  type MemberOptions,
  type Network,
  type Member,
  startMember,
} from '../src/index.ts'

export const COMMAND: Uint8Array = Uint8Array.of(1)

export function counter(): StateMachine<number> {
  let count = 0
  return {
    durableIndex: 0,
    apply: (commands) => commands.map(() => (count += 1)),
    async *snapshot() {
      yield Uint8Array.of(count)
    },
    async restore(chunks) {
      for await (const [byte = 0] of chunks) count = byte
    },
  }
}

type Options = Partial<MemberOptions<number>>

export function virtualNetwork(): Network {
  return inProcessNetwork(memoryNetwork({ environment: virtualTime() }))
}

/** Starts a member in virtual time and closes it when the test finishes. */
export function start(options: Options): Promise<Member<number>> {
  return startOwned({ environment: virtualTime(), handOver: true, ...options })
}

/**
 * Starts a member in real time. Needed for sockets and files, because virtual time does not wait
 * for I/O.
 */
export async function startInRealTime(options: Options): Promise<Member<number>> {
  const member = await startOwned({ ...REAL_TICKS, ...options })
  const hasOwnTiming = 'tickMs' in options || 'electionTicks' in options
  if (options.address !== undefined && !hasOwnTiming) await extendElectionTimeout(member.node)
  return member
}

function startOwned(options: Options): Promise<Member<number>> {
  const ended = new AbortController()
  const starting = startMember({
    stateMachine: counter(),
    ...(options.location === undefined ? { storage: memoryStorage() } : {}),
    signal: ended.signal,
    log() {},
    ...options,
  })
  const started = starting.catch(() => null)
  onTestFinished(async () => {
    ended.abort()
    await (await started)?.close()
  })
  return starting
}

/**
 * Starts a member whose startup is expected to block. Resolves when the member logs a `waiting`
 * event that matches `reason`.
 */
export function waitsFor(
  reason: RegExp,
  options: ClusterOptions,
  starter: typeof start = start,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const log: ClusterOptions['log'] = ({ type, message }) => {
      if (type === 'waiting' && reason.test(message)) resolve()
    }
    starter({ ...options, log }).then(() => reject(new Error('the member has started')), reject)
  })
}
