/** Tests the client under load with injected member and network faults. */
import {
  checkLinearizability,
  keyValue,
  type KeyValueInput,
  type Operation,
} from '@coracle/linearizability'
import { TARGETS } from '@coracle/test-fixtures/targets'
import { until } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { ClientError, type EtcdClient, type Pair } from '@coracle/etcd-client'

const KEYS = { prefix: 'register/' }
const WORKERS = 4

/** Workers that read registers and write unique values to them. */
class Load {
  readonly history: Operation<KeyValueInput, string | null>[] = []
  readonly outcomes = new Map<string, 'applied' | 'not-applied' | 'unknown'>()
  readonly #successes = Array.from({ length: WORKERS }, () => 0)
  readonly #running: Promise<unknown>
  #isStopped = false

  constructor(clients: readonly EtcdClient[]) {
    this.#running = Promise.all(
      this.#successes.map((_, i) => this.#work(clients[i % clients.length]!, i)),
    )
  }

  async progress(when: string): Promise<void> {
    const before = [...this.#successes]
    const hasProgressed = async () =>
      this.#successes.every((now, i) => now >= before[i]! + 8) || null
    await Promise.race([this.#running, until(`all workers make progress ${when}`, hasProgressed)])
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#running
  }

  async #work(etcd: EtcdClient, client: number): Promise<void> {
    for (let step = 0; !this.#isStopped; step++) {
      const key = `${KEYS.prefix}${step % 5}`
      const value = `${client}.${step}`
      const input: KeyValueInput =
        step % 3 === 0 ? { type: 'get', key } : { type: 'put', key, value }
      const calledAt = performance.now()
      try {
        const output = (await this.#call(etcd, step % 3, { key, value }))?.text ?? null
        this.history.push({ input, output, calledAt, returnedAt: performance.now(), client })
        if (input.type === 'put') this.outcomes.set(value, 'applied')
        this.#successes[client]! += 1
      } catch (error) {
        if (!(error instanceof ClientError)) throw error
        this.outcomes.set(value, error.outcome)
        if (error.outcome === 'unknown')
          this.history.push({ input, output: undefined, calledAt, returnedAt: Infinity, client })
      }
    }
  }

  async #call(
    etcd: EtcdClient,
    kind: number,
    { key, value }: Record<'key' | 'value', string>,
  ): Promise<Pair | null | undefined> {
    // etcd takes six seconds to time out a request forwarded to a dead leader.
    const options = { timeoutMs: 1_500 }
    if (kind === 0) return etcd.get(key, options)
    if (kind === 1) return (await etcd.put(key, value, { ...options, previous: true })).previous
    return (await etcd.txn({ success: [{ get: key }, { put: key, value }] }, options))
      .results[0]?.[0]
  }
}

test.for(TARGETS)(
  '$name: calls, watches, mirrors and leases remain correct under fault injection',
  { timeout: 180_000 },
  async (target, { skip }) => {
    skip(!target.canRun)
    await using cluster = await target.start(3)
    let hiddenFailures = 0
    const etcd = cluster.connect({ trace: () => (hiddenFailures += 1) })
    const lease = await etcd.lease(30)
    const mirror = await etcd.mirror(KEYS)
    const startRevision = mirror.revision + 1
    const watched: Pair[] = []
    const watching = (async () => {
      for await (const { pair } of etcd.watch(KEYS, { startRevision })) watched.push(pair)
    })()

    const load = new Load([etcd, cluster.connect()])
    try {
      await load.progress('at first')
      for (const { name, inject } of cluster.faults) {
        const heal = await inject()
        await load.progress(`while ${name}`)
        await heal()
        await load.progress(`after ${name}`)
      }
    } finally {
      await load.stop()
    }

    const { revision } = await etcd.range(KEYS)
    await mirror.reached(revision)
    await until(
      'the watch has caught up',
      async () => watched.at(-1)!.modRevision >= revision || null,
    )
    await mirror.close()
    const { pairs } = await etcd.range(KEYS, { revision: mirror.revision })
    expect(mirror.pairs).toEqual(new Map(pairs.map((pair) => [pair.keyText, pair])))
    expect(lease.ended.reason).toBeUndefined()
    await etcd.close()
    await watching

    expect(hiddenFailures).toBeGreaterThan(0)
    expect(watched.map(({ modRevision }) => modRevision)).toEqual(
      watched.map((_, i) => startRevision + i),
    )
    const written = new Set(watched.map(({ text }) => text))
    expect(written.size, 'a write was applied twice').toBe(watched.length)
    const untrue = [...load.outcomes].filter(
      ([value, outcome]) => outcome === (written.has(value) ? 'not-applied' : 'applied'),
    )
    expect(untrue).toEqual([])
    // Drop indeterminate writes that the watch never observed, to speed up the linearizability
    // check.
    const history = load.history.filter(
      ({ input }) => input.type !== 'put' || written.has(input.value),
    )
    expect(checkLinearizability(keyValue(), history)).toMatchObject({ linearizable: true })
  },
)
