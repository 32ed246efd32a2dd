import type { World } from './world.ts'

/** The hosts' wall clocks. Each one has an offset from the true time, which can jump. */
export class WallClocks {
  /** The most that any clock has been ahead so far. The auditor's checks allow for this error. */
  aheadMs = 0
  /** The most that any clock has been behind so far. */
  behindMs = 0
  readonly #world: World
  readonly #offsets = new Map<string, number>()

  constructor(world: World, hosts: readonly string[]) {
    this.#world = world
    for (const host of hosts) if (world.random.chance(0.5)) this.jump(host)
  }

  /** Returns the time on a host's clock, in whole Unix milliseconds. */
  read(host: string): number {
    return this.#world.timeOfDay() + (this.#offsets.get(host) ?? 0)
  }

  /** Gives a host's clock a new random offset. */
  jump(host: string): void {
    const world = this.#world
    const { clockErrorMs } = world.plan
    const offsetMs = world.random.whole(-clockErrorMs, clockErrorMs)
    if (offsetMs === 0) return
    this.#offsets.set(host, offsetMs)
    this.aheadMs = Math.max(this.aheadMs, offsetMs)
    this.behindMs = Math.max(this.behindMs, -offsetMs)
    world.record('fault: wall clock set', `${host} has an offset of ${offsetMs} ms`)
  }

  /** Sets all clocks to the true time. */
  synchronize(): void {
    this.#offsets.clear()
  }
}
