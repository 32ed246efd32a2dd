/** Durable stores for tests. */
import { bootstrapMembership, type SnapshotMeta, type StateFiles } from '@coracle/raft-core'
import {
  durableKvStateMachine,
  type DurableKvStateMachine,
  type DurableKvStateMachineOptions,
} from '../src/index.ts'

export const signal: AbortSignal = new AbortController().signal

export function metaAt(index: number): SnapshotMeta {
  return { position: { index, term: 1 }, membership: bootstrapMembership([]), membershipIndex: 0 }
}

/** A few commands fill segments and files, as millions do in production. */
export async function open(
  files: StateFiles,
  options: DurableKvStateMachineOptions = {},
): Promise<DurableKvStateMachine> {
  const sizes = { cacheBytes: 0, segmentBytes: 400, fileBytes: 1_000 }
  const machine = durableKvStateMachine(files, {
    ...sizes,
    sweepAtOnce: 3,
    sweepPerCommand: 1,
    ...options,
  })
  await machine.loadSnapshot({ signal })
  return machine
}

/** Lets background work go on. */
export async function rounds(count: number): Promise<void> {
  for (let at = 0; at < count; at++) await Promise.resolve()
}

export async function bytesIn(files: StateFiles): Promise<number> {
  const names = await files.names()
  return names.reduce((sum, name) => sum + files.readNow(name, 0, Infinity).byteLength, 0)
}
