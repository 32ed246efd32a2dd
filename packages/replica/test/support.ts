import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { inProcessNetwork, type LogEvent, type Network } from '@coracle/cluster'
import { memoryDisk } from '@coracle/storage-memory'
import { REAL_TICKS } from '@coracle/tooling-test-support'
import { eventually, virtualTime } from '@coracle/test-clock'
import { memoryNetwork } from '@coracle/transport-memory'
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

type Start = <State extends object, Own>(
  machine: Machine<State, Own>,
  options: ReplicaOptions,
) => Promise<Replica<State, Own>>

export function virtualNetwork(): Network {
  return inProcessNetwork(memoryNetwork({ environment: virtualTime() }))
}

/** Starts a replica with a virtual clock and closes the replica after the test. */
export const start: Start = (machine, options) =>
  startOwned(machine, { environment: virtualTime(), handOver: true, ...options })

/**
 * Starts a replica on the real clock. Use this function for replicas with sockets or files, because
 * virtual time does not wait for real I/O.
 */
export const startInRealTime: Start = (machine, options) =>
  startOwned(machine, { ...REAL_TICKS, ...options })

const startOwned: Start = async (machine, options) => {
  const replica = await startReplica(machine, { log() {}, ...options })
  onTestFinished(() => replica.close())
  return replica
}

export async function directory(): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), 'coracle-replica-'))
  onTestFinished(() => rm(path, { recursive: true }))
  return path
}

export interface Cluster {
  /** Starts or restarts a member. */
  <State extends object, Own>(
    address: string,
    machine: Machine<State, Own>,
    options?: ReplicaOptions,
  ): Promise<Replica<State, Own>>
  /** Simulates a crash by discarding the member's subsequent disk writes. */
  crash(address: string): void
  /** Returns all members' log messages of the given type. */
  logged(type: string): readonly string[]
}

export function clusterOf(founders: string[], shared: ReplicaOptions = {}): Cluster {
  const network = virtualNetwork()
  const hosts = new Map(
    founders.map((address) => [address, { disk: memoryDisk(), close: async () => {} }]),
  )
  const events: LogEvent[] = []
  const run = async <State extends object, Own>(
    address: string,
    machine: Machine<State, Own>,
    options: ReplicaOptions = {},
  ) => {
    const host = hosts.get(address)!
    await host.close()
    host.disk.crash()
    const replica = await start(machine, {
      network,
      founders,
      address,
      storage: host.disk.open(),
      checkIntervalMs: 1,
      snapshotAgeMs: 0,
      log: (event) => events.push(event),
      ...shared,
      ...options,
    })
    host.close = replica.close
    return replica
  }
  return Object.assign(run, {
    crash(address: string) {
      const host = hosts.get(address)!
      host.disk.crash()
      const closed = host.close().catch(() => {})
      host.close = () => closed
    },
    logged: (type: string) => events.filter((each) => each.type === type).map((e) => e.message),
  })
}

export function alarmOf(
  replica: Pick<Replica<unknown, unknown>, 'status'>,
  type: string,
): Promise<string> {
  return eventually(() => replica.status().alarms.find((alarm) => alarm.type === type)!.message)
}
