import type { Random } from '@coracle/simulator/world'

/** The state after one transaction. */
export interface Version {
  readonly writes: readonly number[]
  readonly appliedIndex: number
  readonly syncPoint: string | null
}

/** A database engine that does not sync its commits. A power failure rolls back any number of them. */
export class Database {
  /** The synced version, followed by those that were committed since. */
  #versions: Version[]

  constructor(version: Version = { writes: [], appliedIndex: 0, syncPoint: null }) {
    this.#versions = [version]
  }

  get current(): Version {
    return this.#versions.at(-1) as Version
  }

  commit(changes: Partial<Version>): void {
    this.#versions.push({ ...this.current, ...changes })
  }

  sync(): void {
    this.#versions = [this.current]
  }

  /** Returns a copy of the database as a power failure could leave it. */
  afterPowerFailure(random: Random): Database {
    return new Database(this.#versions.length === 1 ? this.current : random.pick(this.#versions))
  }
}
