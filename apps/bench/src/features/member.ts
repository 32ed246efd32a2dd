/** A member of the features benchmark. It answers each line of input, a `Request`, with a line of JSON. */
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { durableKvStateMachine, type RunningKvStore, startKvStore } from '@coracle/kv-state-machine'
import type { Peer } from '@coracle/raft-core'
import { fileStateFiles } from '@coracle/storage-file'
import { levelStorage } from '@coracle/storage-level'
import { freeAddresses } from '@coracle/tooling-test-support'
import { grpcTransport } from '@coracle/transport-grpc'
import { tcpTransport } from '@coracle/transport-tcp'
import { age, openIdleWatches } from './aging.ts'
import { type Caller, FEATURES, writeFirstRevisions } from './features.ts'
import { fill } from './load.ts'
import { startMeter } from './meter.ts'

export interface Setup {
  readonly state: 'memory' | 'disk'
  readonly transport: 'tcp' | 'grpc'
  readonly directory: string
  readonly size: number
  readonly isAged: boolean
  /** The first member is the leader. */
  readonly membership: readonly [Peer, Peer, Peer]
}
export type Request =
  | 'past'
  | 'load'
  | 'settle'
  | 'begin'
  | 'run'
  | 'end'
  | { readonly prepare: string }

/** Three times the default, so that a long turn is measured instead of causing an election. */
const ELECTION_TICKS = 30
const TRANSPORTS = { tcp: tcpTransport, grpc: grpcTransport }

const [setup, self]: [Setup, Peer] = JSON.parse(process.argv[2] ?? '')
const { membership, size } = setup
const spares: AsyncDisposable[] = []
let member = await start(self)
let workload = async (): Promise<unknown> => null
let meter = startMeter()

const caller: Caller = {
  get kv() {
    return member.kv
  },
  size,
  location: join(setup.directory, 'scratch'),
  async restart() {
    await member[Symbol.asyncDispose]()
    member = await start(self)
    await member.kv.node.read()
  },
  async startSpare() {
    const [address = ''] = await freeAddresses(1)
    const peer = { id: `spare-${spares.length}`, address }
    spares.push(await start(peer))
    return peer
  },
}

console.log('ready')
for await (const line of createInterface(process.stdin))
  console.log(JSON.stringify((await answer(JSON.parse(line))) ?? null))
process.exit()

async function answer(request: Request): Promise<unknown> {
  const { kv } = member
  if (request === 'past') {
    if (setup.isAged) openIdleWatches(kv)
    if (self.id !== membership[0].id) return null
    await writeFirstRevisions(kv)
    if (setup.isAged) await age(kv)
  } else if (request === 'load') await fill(kv, size)
  else if (request === 'settle') {
    await kv.node.read()
    if (self.id !== membership[0].id && kv.node.status().role === 'leader')
      await kv.node.transferLeadership(membership[0].id)
  } else if (request === 'begin') {
    meter.stop()
    meter = startMeter()
  } else if (request === 'run') await workload()
  else if (request === 'end') {
    // Include the time that this member needs to apply the workload's last command.
    await kv.node.read()
    await sleep(10)
    const usage = meter.stop()
    for (const spare of spares.splice(0)) await spare[Symbol.asyncDispose]()
    return usage
  } else workload = (await FEATURES[request.prepare]?.(caller)) ?? workload
  return null
}

async function start({ id, address }: Peer): Promise<AsyncDisposable & { kv: RunningKvStore }> {
  const location = join(setup.directory, id)
  const { hostname: host, port } = new URL(`tcp://${address}`)
  const listen = { host, port: Number(port) }
  const transport = TRANSPORTS[setup.transport]({ id, cluster: 'bench', listen })
  const storage = levelStorage({ location })
  const files = setup.state === 'disk' ? fileStateFiles({ location: `${location}-state` }) : null
  const stateMachine = files === null ? undefined : durableKvStateMachine(files)
  const kv = await startKvStore({
    id,
    ...(id === self.id ? { membership } : { contacts: membership }),
    storage,
    transport,
    stateMachine,
    autoCompaction: false,
    electionTicks: ELECTION_TICKS,
    requestTimeoutTicks: 1_000,
  })
  return {
    kv,
    async [Symbol.asyncDispose]() {
      for (const part of [kv, stateMachine, files, transport, storage]) await part?.close()
    },
  }
}
