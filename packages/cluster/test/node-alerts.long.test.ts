/** Records the metrics of nodes in virtual time, and lets promtool evaluate the manual's alerts. */
import { spawnSync } from 'node:child_process'
import { copyFile, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { formatMetrics, type RunningNode, startNode } from '@coracle/raft-core'
import { memoryDisk } from '@coracle/storage-memory'
import { virtualTime, virtualWorld } from '@coracle/test-clock'
import { isInstalled } from '@coracle/tooling-test-support'
import { memoryNetwork } from '@coracle/transport-memory'
import { expect, onTestFinished, test } from 'vitest'

const RULES = new URL('../../../apps/docs/examples/core/alerts.yml', import.meta.url)
const SCRAPE_SECONDS = 30
const SCRAPES = 40
const sleep = (seconds: number) => virtualWorld().clock.sleep(seconds * 1_000)

class Process {
  node: RunningNode | null = null
  hangs: 'disk' | 'apply' | null = null
  readonly id: string
  readonly #ids: readonly string[]
  readonly #network: ReturnType<typeof memoryNetwork>
  readonly #disk = memoryDisk({ sync: () => this.#pass('disk') })
  #layers: AsyncDisposable[] = []

  constructor(id: string, ids: readonly string[], network: ReturnType<typeof memoryNetwork>) {
    this.id = id
    this.#ids = ids
    this.#network = network
    onTestFinished(() => this.stop())
  }

  async start(): Promise<void> {
    const layers = { storage: this.#disk.open(), transport: this.#network.transport(this.id) }
    this.node = await startNode({
      ...layers,
      id: this.id,
      membership: this.#ids.map((id) => ({ id, address: id })),
      stateMachine: {
        durableIndex: 0,
        apply: (commands) => this.#pass('apply').then(() => commands),
        async *snapshot() {},
        async restore() {},
      },
      environment: virtualTime(),
      tickMs: 1_000,
      handOver: true,
      onWarning() {},
    })
    this.#layers = [this.node, ...Object.values(layers)]
  }

  async stop(): Promise<void> {
    this.node = this.hangs = null
    for (const layer of this.#layers.splice(0)) await layer[Symbol.asyncDispose]()
  }

  async #pass(part: 'disk' | 'apply'): Promise<void> {
    while (this.hangs === part) await sleep(10)
  }
}

type Incident = (processes: Process[]) => unknown

/** Returns the values of each series, in promtool's notation. */
async function record(ids: string[], incident: Incident): Promise<Map<string, string[]>> {
  const network = memoryNetwork({ environment: virtualTime() })
  const processes = ids.map((id) => new Process(id, ids, network))
  for (const each of processes) await each.start()
  const happening = sleep(310).then(() => incident(processes))
  const series = new Map<string, string[]>()
  for (let at = 0; at < SCRAPES; at++) {
    await sleep(SCRAPE_SECONDS)
    for (const { id, node } of processes) {
      // Writes are expected to fail during an outage.
      node?.propose(Uint8Array.of(1)).catch(() => {})
      const page = node === null ? 'up 0' : `up 1\n${formatMetrics(node.metrics())}`
      for (const [, name, labels = '', value] of page.matchAll(/^(\w+)(?:\{(.*)\})? (\d+)$/gm)) {
        const key = `${name}{job="coracle",instance="${id}",${labels}}`
        const values = series.get(key) ?? Array.from({ length: SCRAPES }, () => 'stale')
        series.set(key, values.with(at, value!))
      }
    }
  }
  await happening
  return series
}

/** Restarting the leader each time causes the most elections. */
async function restartLeaders(processes: Process[], count = processes.length): Promise<void> {
  for (let done = 0; done < count; done++) {
    const leader = processes.find(({ node }) => node?.status().role === 'leader')!
    await leader.stop()
    await sleep(3)
    await leader.start()
    await sleep(60)
  }
}

const stopAll: Incident = (all) => Promise.all(all.map((each) => each.stop()))

test.runIf(isInstalled('promtool')).each<[string, string, Incident, string[]]>([
  ['a rolling restart', 'abc', restartLeaders, []],
  ['constant restarts', 'abc', (all) => restartLeaders(all, 10), ['FrequentLeaderChanges']],
  ['one exit', 'abc', ([a]) => a!.stop(), ['FollowerDownOrBehind', 'MemberDown']],
  ['two exits', 'abc', (all) => stopAll(all.slice(1)), ['MemberDown', 'NoLeader']],
  ['the exit of all members', 'abc', stopAll, ['MemberDown']],
  ['a hung apply', 'abc', ([a]) => (a!.hangs = 'apply'), ['NoProgress']],
  [
    'a hung apply on all members',
    'abc',
    (all) => all.map((each) => (each.hangs = 'apply')),
    ['NoProgress'],
  ],
  ['a hung disk', 'abc', ([a]) => (a!.hangs = 'disk'), ['FollowerDownOrBehind', 'NoProgress']],
  ['the hung disk of the only member', 'a', ([a]) => (a!.hangs = 'disk'), ['NoProgress']],
])('the right alerts fire after %s', async (_, ids, incident, alerts) => {
  const recorded = await record(ids.split(''), incident)
  const cwd = await mkdtemp(join(tmpdir(), 'coracle-alerts-'))
  onTestFinished(() => rm(cwd, { recursive: true }))
  await copyFile(RULES, join(cwd, 'rules.yml'))
  const fired = {
    expr: 'group by (alertname) (count_over_time(ALERTS{alertstate="firing"}[1h]))',
    eval_time: `${(SCRAPES - 1) * SCRAPE_SECONDS}s`,
    exp_samples: alerts.map((name) => ({ labels: `{alertname="${name}"}`, value: 1 })),
  }
  const inputs = [...recorded].map(([series, values]) => ({ series, values: values.join(' ') }))
  const tests = [
    { interval: `${SCRAPE_SECONDS}s`, input_series: inputs, promql_expr_test: [fired] },
  ]
  await writeFile(
    join(cwd, 'test.yml'),
    JSON.stringify({ rule_files: ['rules.yml'], evaluation_interval: '20s', tests }),
  )
  const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', 'test.yml'], {
    cwd,
    encoding: 'utf8',
  })
  expect(status, stdout + stderr).toBe(0)
})
