/** Checks that each product, with default options, reports each condition that needs a person once. */
import { existsSync } from 'node:fs'
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { builtProgram, type Cluster, createCluster, Member } from '@coracle/tooling-processes'
import { until } from '@coracle/tooling-test-support'
import { certify } from '@coracle/tooling-test-support/certificates'
import { describe, type ExpectStatic, test } from 'vitest'

const FAULTS = new URL('support/faults.fixture.js', import.meta.url).href
const LIBRARY = fileURLToPath(new URL('support/library-member.fixture.js', import.meta.url))
const KEY = btoa('key')
const DAY_MS = 86_400_000
/** Time for a duplicate to appear. A slow machine may miss one, but cannot fail because of that. */
const QUIET_MS = 1_500

const PRODUCTS = {
  readme: [LIBRARY, 'readme'],
  cluster: [LIBRARY, 'cluster'],
  embedded: [LIBRARY, 'embedded'],
  server: [builtProgram('main')],
  'readme with a store on disk': [LIBRARY, 'readme', '--store-on-disk'],
  'cluster in a worker': [LIBRARY, 'cluster', '--worker-thread'],
  'embedded in a worker': [LIBRARY, 'embedded', '--worker-thread'],
}
type Product = keyof typeof PRODUCTS
const MAIN_PRODUCTS: readonly Product[] = ['readme', 'cluster', 'embedded', 'server']

interface Scene {
  readonly product: Product
  readonly cluster: Cluster
  /** The member whose output is checked. */
  readonly member: Member
  readonly expect: ExpectStatic
  readonly isReported: () => boolean
}

interface Condition {
  readonly name: string
  readonly products?: readonly Product[]
  /** The number of members. */
  readonly size: number
  /** The time until the members' certificate expires. */
  readonly daysLeft?: number
  /** Matches more than the expected report, so that a duplicate from another layer counts too. */
  readonly topic: RegExp
  /** What the report must say. */
  readonly advice: Partial<Record<Product, RegExp>> & { readonly default: RegExp }
  cause(scene: Scene): Promise<void>
}

const CONDITIONS: readonly Condition[] = [
  {
    name: 'a failed node',
    size: 1,
    topic: /Input\/output error|has stopped/,
    advice: {
      default: /has stopped .* restart the process/,
      server: /"fatal".* cannot be read or written/,
    },
    cause: (scene) => writeDuring('io-error', scene),
  },
  {
    name: 'a full disk',
    size: 1,
    topic: /No space|disk is full|has stopped/,
    advice: {
      default: /the disk is full; this member resumes automatically/,
      readme: /has stopped .*No space left on device.* restart the process/,
      server: /the disk is full; this member rejects puts until there is space/,
    },
    cause: (scene) => writeDuring('full-disk', scene),
  },
  {
    name: 'corruption',
    products: [
      'readme with a store on disk',
      'cluster',
      'cluster in a worker',
      'embedded',
      'embedded in a worker',
      'server',
    ],
    size: 1,
    topic: /is corrupt/,
    advice: { default: /Replace this member, or restore a backup/, server: /coracle repair/ },
    async cause({ product, member, expect }) {
      const value = 'v'.repeat(20_000)
      await until(() => put(member, value))
      expect(await post(member, 'maintenance/defragment')).toBe(true)
      await member.kill()
      await corrupt(join(member.plan.dataDir, 'state'), value)
      await member.restart()
      await until(() => isHealthy(member))
      for (let i = 0; i < 3; i++) expect(await post(member, 'kv/range', { key: KEY })).toBe(false)
      if (product === 'server') expect(await member.process.exited).toMatchObject({ code: 1 })
      else expect(await isHealthy(member)).toBe(false)
    },
  },
  {
    name: 'a lost voter',
    size: 3,
    topic: /cannot connect/,
    advice: { default: /has tried for 5 minutes\. Start that member/ },
    async cause({ cluster, member, isReported }) {
      await cluster.members[2]!.kill()
      // The five minutes begin with the first failed attempt, which the test cannot see.
      await until('the outage is reported', async () => {
        await setTimeout(500)
        await inject('six-minutes', member)
        return isReported()
      })
      await inject('six-minutes', member)
    },
  },
  {
    name: 'a rejected peer',
    size: 2,
    topic: /cannot connect|keeps rejecting/,
    advice: { default: /Check both members' certificates/ },
    async cause({ cluster, member, expect, isReported }) {
      const peer = cluster.members[1]!
      await peer.kill()
      const earlierLines = member.log.length
      peer.start({ flags: await writeCertificate(join(cluster.directory, 'untrusted')) })
      await until('the rejection is reported', isReported)
      // The peer has retried by now, which must not flood the server's log.
      const refusals = member.log
        .slice(earlierLines)
        .filter(({ msg, text }) => msg === 'connection refused' && text.includes('"127.0.0.1:'))
        .map(({ fields }) => fields['why'])
      expect(refusals).toEqual([...new Set(refusals)])
    },
  },
  {
    name: 'an expiring certificate',
    size: 1,
    daysLeft: 10,
    topic: /expire[sd] on/,
    advice: { default: /which expires on .* Renew it/ },
    async cause({ member, expect }) {
      const metrics = await (await fetch(`${member.url}/metrics`)).text()
      const [, seconds] = /^coracle_\w*certificate_expiry_seconds\S* (\d+)$/m.exec(metrics) ?? []
      expect((Number(seconds) * 1_000) / DAY_MS).toBeCloseTo(10, 1)
    },
  },
]

describe.concurrent.each(CONDITIONS)('$name', (condition) => {
  const { products = MAIN_PRODUCTS, topic } = condition
  test.for(products)('is reported once by %s', async (product, { expect }) => {
    await using cluster = await start(product, condition)
    const member = cluster.members[0]!
    const advice = condition.advice[product] ?? condition.advice.default
    const isReported = (): boolean => advice.test(member.logText())
    await condition.cause({ product, cluster, member, expect, isReported })
    await member.logged(({ text }) => advice.test(text))
    await setTimeout(QUIET_MS)
    // The server also logs the underlying events, such as `disk fault`, but their `msg` is only a name.
    const reports = member.log.filter(({ msg }) => topic.test(msg))
    expect(reports.map(({ text }) => text)).toEqual([expect.stringMatching(advice)])
  })
})

async function start(product: Product, { size, daysLeft }: Condition): Promise<Cluster> {
  const command = [process.execPath, `--import=${FAULTS}`, ...PRODUCTS[product]]
  const cluster = await createCluster(
    (all, plan) => {
      const flags = tlsFlags(join(plan.dataDir, '../trusted'))
      return new Member({ name: product, command, isDetached: true }, { ...all, flags }, plan)
    },
    { size, secure: { peers: true } },
  )
  await writeCertificate(join(cluster.directory, 'trusted'), daysLeft)
  for (const member of cluster.members) member.start()
  await cluster.ready()
  for (const member of cluster.members) await until(() => put(member, 'value'))
  return cluster
}

function tlsFlags(path: string): string[] {
  return ['cert', 'key', 'trusted-ca'].map((name) => `--peer-${name}-file=${path}.pem`)
}

/** Writes a self-signed certificate with its key, and returns the flags that select it. */
async function writeCertificate(path: string, daysLeft = 300): Promise<string[]> {
  const notAfter = new Date(Date.now() + daysLeft * DAY_MS)
  const notBefore = new Date(notAfter.getTime() - 365 * DAY_MS)
  const { cert, key } = certify('member', '127.0.0.1', undefined, { notBefore, notAfter })
  await writeFile(`${path}.pem`, cert + key)
  return tlsFlags(path)
}

async function inject(fault: string, { plan }: Member): Promise<void> {
  const marker = `${plan.dataDir}.${fault}`
  await writeFile(marker, '')
  await until(`${fault} is in effect`, () => !existsSync(marker))
}

async function writeDuring(fault: string, { member, isReported }: Scene): Promise<void> {
  await inject(fault, member)
  // On a full disk, the writes may wait until the member is killed.
  const writes = Array.from({ length: 3 }, () => put(member, 'value'))
  await Promise.race([...writes, until('the fault is reported', isReported)])
}

/** Changes one byte of `value` in each file that contains it. */
async function corrupt(directory: string, value: string): Promise<void> {
  for (const name of await readdir(directory)) {
    if (!name.startsWith('segments-')) continue
    const bytes = await readFile(join(directory, name))
    const at = bytes.indexOf(value)
    if (at >= 0) await writeFile(join(directory, name), bytes.fill(0, at + 100, at + 101))
  }
}

function put(member: Member, value: string): Promise<boolean> {
  return post(member, 'kv/put', { key: KEY, value: btoa(value) })
}

/** Returns whether the request succeeded. */
function post({ url }: Member, path: string, body: object = {}): Promise<boolean> {
  return fetch(`${url}/v3/${path}`, { method: 'POST', body: JSON.stringify(body) }).then(
    ({ ok }) => ok,
    () => false,
  )
}

async function isHealthy({ url }: Member): Promise<boolean> {
  return (await (await fetch(`${url}/health`)).text()).includes('"health":"true"')
}
