import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import {
  type Context,
  defineMachine,
  type Machine,
  type Replica,
  type ReplicaOptions,
  startReplica,
} from '../src/index.ts'

export interface Count {
  count: number
}

export const counter: Machine<Count, { add: (context: Context<Count>, by: number) => number }> =
  defineMachine({
    initial: () => ({ count: 0 }),
    commands: { add: ({ state }, by: number) => (state.count += by) },
  })

/** Starts a replica, which ends with the test. */
export async function start<State extends object, Own>(
  machine: Machine<State, Own>,
  options: ReplicaOptions,
): Promise<Replica<State, Own>> {
  const replica = await startReplica(machine, { tickMs: 10, log() {}, ...options })
  onTestFinished(() => replica.close())
  return replica
}

export async function directory(): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), 'coracle-replica-'))
  onTestFinished(() => rm(path, { recursive: true }))
  return path
}
