/** Metrics of snapshot transfers and snapshot writes. */
import {
  bootstrapMembership,
  type InstallSnapshot,
  memoryStateFiles,
  type Transport,
  type TransportHandlers,
} from '@coracle/raft-core'
import { durableKvStateMachine } from '@coracle/kv-state-machine'
import { memoryStorage } from '@coracle/storage-memory'
import { beforeEach, describe, expect, test } from 'vitest'
import { type EtcdMetrics, etcdMetrics } from '../../../src/index.ts'
import { samplesOf } from '../../support/scrape.ts'
import { type StagedTime, stagedTime } from '../../support/staged-time.ts'

/** A fake transport that lets the test decide when each snapshot transfer completes. */
class Staged implements Transport {
  handlers: TransportHandlers | null = null
  end: (error?: Error) => void = () => {}

  async start(handlers: TransportHandlers): Promise<void> {
    this.handlers = handlers
  }

  setPeers(): void {}
  send(): void {}

  sendSnapshot(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.end = (error) => (error === undefined ? resolve() : reject(error))
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {}
}

const meta = {
  position: { term: 1, index: 1 },
  membership: bootstrapMembership([{ id: 'a', address: '' }]),
  membershipIndex: 0,
}
const message = (from: string, to: string): InstallSnapshot => ({
  type: 'install-snapshot',
  term: 1,
  from,
  to,
  meta,
})

let time: StagedTime
let metrics: EtcdMetrics
let staged: Staged
let transport: Transport
beforeEach(() => {
  time = stagedTime()
  metrics = etcdMetrics({ environment: time })
  staged = new Staged()
  transport = metrics.measureTransport(staged)
})

/** Returns the snapshot transfer metrics, excluding histogram buckets. */
async function transfers(): Promise<Record<string, number>> {
  const prefix = 'etcd_network_snapshot_'
  const samples = [...samplesOf(await metrics.registry.metrics())]
  return Object.fromEntries(
    samples
      .filter(([name]) => name.startsWith(prefix) && !name.includes('_bucket'))
      .map(([name, value]) => [name.slice(prefix.length), value]),
  )
}

describe('snapshot transfer metrics', () => {
  const open = () => Promise.reject(new Error('not read here'))
  const { signal } = new AbortController()

  test('no snapshot transfer metrics are exported before the first transfer', async () => {
    expect(await transfers()).toEqual({})
  })

  test('an outgoing snapshot is reported as in flight until it completes', async () => {
    const sent = transport.sendSnapshot(message('a', 'b'), open, { signal })
    expect(await transfers()).toEqual({ 'send_inflights_total{To="b"}': 1 })
    time.advance(1_500)
    staged.end()
    await sent
    expect(await transfers()).toEqual({
      'send_inflights_total{To="b"}': 0,
      'send_success{To="b"}': 1,
      'send_total_duration_seconds_count{To="b"}': 1,
      'send_total_duration_seconds_sum{To="b"}': 1.5,
    })
  })

  test('a failed snapshot transfer is counted, and its error is rethrown', async () => {
    const sent = transport.sendSnapshot(message('a', 'b'), open, { signal })
    staged.end(new Error('staged'))
    await expect(sent).rejects.toThrow('staged')
    expect(await transfers()).toEqual({
      'send_inflights_total{To="b"}': 0,
      'send_failures{To="b"}': 1,
    })
  })

  test('incoming snapshots are counted per peer', async () => {
    const outcomes = [Promise.resolve(), Promise.reject(new Error('staged'))]
    await transport.start({
      onMessage() {},
      onUnreachable() {},
      onSnapshot: () => outcomes.shift() ?? Promise.resolve(),
    })
    await staged.handlers?.onSnapshot(message('b', 'a'), open)
    await expect(staged.handlers?.onSnapshot(message('c', 'a'), open)).rejects.toThrow('staged')
    expect(await transfers()).toEqual({
      'receive_inflights_total{From="b"}': 0,
      'receive_inflights_total{From="c"}': 0,
      'receive_success{From="b"}': 1,
      'receive_failures{From="c"}': 1,
      'receive_total_duration_seconds_count{From="b"}': 1,
      'receive_total_duration_seconds_sum{From="b"}': 0,
    })
  })
})

test('reports snapshot writes under both etcd metric names', async () => {
  await using storage = metrics.measureStorage(memoryStorage())
  await storage.load()
  await storage.writeSnapshot(
    meta,
    (async function* () {
      time.advance(250)
      yield new Uint8Array(1)
    })(),
  )
  const samples = samplesOf(await metrics.registry.metrics())
  for (const name of ['etcd_snap_db_save', 'etcd_debugging_snap_save'])
    expect(samples.get(`${name}_total_duration_seconds_sum`)).toBe(0.25)
})

test('records the snapshot write duration of a durable state machine', async () => {
  const store = durableKvStateMachine(memoryStateFiles())
  const { signal } = new AbortController()
  const machine = metrics.measureStateMachine({
    apply: (commands) => store.apply(commands),
    loadSnapshot: (options) => store.loadSnapshot(options),
    persist(...args) {
      time.advance(250)
      return store.persist(...args)
    },
    readSnapshot: () => store.readSnapshot(),
    writeSnapshot: (...args) => store.writeSnapshot(...args),
    adopt: (options) => store.adopt(options),
  })
  expect(await machine.loadSnapshot({ signal })).toBeNull()
  await machine.persist(meta, { signal })
  const snapshot = await machine.readSnapshot()
  expect(snapshot?.meta).toEqual(meta)
  await machine.writeSnapshot(meta, snapshot?.chunks ?? (async function* () {})())
  await machine.adopt({ signal })
  expect(machine.apply([])).toEqual([])
  const samples = samplesOf(await metrics.registry.metrics())
  expect(samples.get('etcd_snap_db_save_total_duration_seconds_sum')).toBe(0.25)
  expect(samples.get('etcd_snap_db_save_total_duration_seconds_count')).toBe(2)
})
