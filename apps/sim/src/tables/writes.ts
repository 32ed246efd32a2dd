/** Tells the shared checker which of its numbered writes a member has applied. */
import type { Service } from '../harness/invariants.ts'
import type { Host } from './cluster.ts'
import { type LogRow, PREFIX } from './serializability-checker.ts'

/** The checker's own writes are outside the database, because they are not transactions. */
const OWN_PREFIX = 'checker/'

export class Writes implements Service<Host> {
  readonly unorderedBecause = 'a transaction is retried after a conflict'
  readonly hosts: () => readonly Host[]
  /** A delete-only transaction leaves no row. Maps the key that it deletes to its number. */
  readonly deletions: Map<string, number> = new Map()
  /** Fails reads while the checker cannot know yet whether the database has been cleared. */
  isClearing = false

  constructor(hosts: () => readonly Host[]) {
    this.hosts = hosts
  }

  leaderView({ running }: Host): ReturnType<Service<Host>['leaderView']> {
    const status = running?.member.node.status()
    if (status?.role !== 'leader') return null
    return { ...status, clusterId: running?.member.health().clusterId }
  }

  async write({ running }: Host, write: number): Promise<boolean> {
    const put = running?.client.put(OWN_PREFIX + write, JSON.stringify({ write }), { retry: false })
    return (await put?.catch(() => undefined)) !== undefined
  }

  async read({ running }: Host): Promise<readonly number[] | null> {
    if (running === null) return null
    const ranges = [OWN_PREFIX, `${PREFIX}log/`, `${PREFIX}tokens/`].map((prefix) =>
      running.client.range({ prefix }),
    )
    const [own, log, tokens] = (await Promise.all(ranges).catch(() => null)) ?? []
    if (!own || !log || !tokens || this.isClearing) return null
    const remaining = tokens.pairs.map(({ keyText }) => keyText)
    return [
      ...[...own.pairs, ...log.pairs].flatMap((pair) => (pair.json() as LogRow).write ?? []),
      ...[...this.deletions].flatMap(([key, write]) => (remaining.includes(key) ? [] : write)),
    ]
  }
}
