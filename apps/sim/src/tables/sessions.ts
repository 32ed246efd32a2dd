/**
 * Tests row expiry under clock skew, using a table of login sessions. The processes create
 * sessions, reuse the tokens of expired sessions, and make some sessions permanent.
 */
import { Clock } from '@coracle/etcd-client/internal'
import { table, typed } from '@coracle/tables'
import { toOutput } from '@coracle/test-fixtures/tables'
import { FLEET_PREFIX, type Process, startFleet, stopFleet } from './fleet.ts'
import { isSame } from './serializability-checker.ts'
import type { Dependencies } from './service.ts'
import type { World } from './world.ts'

const TABLES = {
  sessions: table({
    key: typed<number>(),
    schema: typed<{ token: number; until: number | null }>(),
    indexes: { byToken: { on: ['token'], unique: true } },
    expiresAt: 'until',
  }),
}
/**
 * Sleep duration for slow transaction callbacks. Exceeds the batching window, so slow transactions
 * commit separately.
 */
const SLOW_MS = 300

type Member = Process<typeof TABLES>

export async function expireSessions(deps: Dependencies): Promise<void> {
  const { world, cluster } = deps
  world.record('event: sessions expire', '')
  const fleet = await startFleet(deps, TABLES)
  const sessions = new Sessions(world)
  const [slowest, ...others] = fleet as [Member, ...Member[]]
  for (const { link } of others) link.skewMs = world.random.pick([0, 100, 2_000])
  await Promise.all(fleet.map((member) => sessions.use(member)))

  // Race expiry against renewal: a process with a lagging clock renews a session just before
  // another process deletes the session as expired.
  await Promise.all([sessions.open(slowest, 1_500), sessions.open(slowest, 1_500)])
  for (const { link } of others) link.beforeCommit = () => sessions.keep(slowest, sessions.latest)
  const countRows = async (): Promise<number> =>
    (await cluster.admin.client.range({ prefix: `${FLEET_PREFIX}sessions/` })).count
  await world.eventually(
    'the expired sessions are deleted',
    async () => (await countRows()) <= sessions.kept.size,
  )
  const left = (await slowest.db.read((tables) => tables.sessions.list())).map(({ key }) => key)
  const kept = [...sessions.kept].sort((a, b) => a - b)
  if (!isSame(left, kept))
    world.violated('expiry', `expected sessions [${kept.join()}], found [${left.join()}]`)
  await stopFleet(deps, fleet, ['sessions.byToken', 'sessions._expiry'])
}

class Sessions {
  /** Keys of the sessions that were made permanent. */
  readonly kept = new Set<number>()
  latest = 0
  readonly #world: World

  constructor(world: World) {
    this.#world = world
  }

  async use(member: Member): Promise<void> {
    const { clock, random, below } = this.#world
    for (let count = 0; count < 5; count++) {
      await this.open(member, below(400))
      await clock.sleep(below(100))
      await this.#checkReads(member)
      if (random.chance(0.3)) await this.keep(member, this.latest, random.pick([0, SLOW_MS]))
    }
  }

  /** Creates a session, unless its token is already in use. */
  async open(member: Member, ttlMs: number): Promise<void> {
    const key = ++this.latest
    const token = this.#world.random.pick([key % 3, key])
    await member.db
      .transaction(({ sessions }) =>
        sessions.put(key, { token, until: this.#date(member) + ttlMs }),
      )
      .catch(toOutput)
  }

  async keep(member: Member, key: number, pauseMs = 0): Promise<void> {
    const leftMs = await member.db.transaction(async ({ sessions }) => {
      const row = await sessions.get(key)
      if (row === undefined) return null
      sessions.put(key, { ...row, until: null })
      if (pauseMs > 0) await this.#world.clock.sleep(pauseMs)
      return (row.until ?? Infinity) - this.#date(member)
    })
    if (leftMs === null) return
    this.kept.add(key)
    if (pauseMs > 0 && leftMs < 0)
      this.#world.violated('expiry', `session ${key} was renewed ${-leftMs} ms after it expired`)
  }

  async #checkReads(member: Member): Promise<void> {
    const date = this.#date(member)
    const [found, counts] = await member.db.read(({ sessions }) =>
      Promise.all([
        Promise.all([sessions.list(), sessions.byToken.list()]),
        Promise.all([sessions.count(), sessions.byToken.count()]),
      ]),
    )
    const [byKey, byToken] = found
    if (counts.some((count) => count !== byKey.length))
      this.#world.violated('expiry', `counted [${counts.join()}] of ${byKey.length} sessions`)
    if (found.flat().some(({ value }) => (value.until ?? Infinity) <= date))
      this.#world.violated('expiry', `at ${date}, a read returned ${JSON.stringify(found)}`)
    if (
      !isSame(
        byKey,
        byToken.sort((a, b) => a.key - b.key),
      )
    )
      this.#world.violated('indexes agree with rows', `a read returned ${JSON.stringify(found)}`)
  }

  #date({ link }: Member): number {
    return new Clock(link.client).date()
  }
}
