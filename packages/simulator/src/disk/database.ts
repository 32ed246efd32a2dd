import type { Random } from '../environment/random.ts'

/**
 * A database engine that does not sync its commits. A power failure rolls back any number of them.
 * A version is the state after one transaction.
 */
export class Database<Version> {
  /** The synced version, followed by those that were committed since. */
  #versions: Version[]

  constructor(version: Version) {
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
  afterPowerFailure(random: Random): Database<Version> {
    return new Database(this.#versions.length === 1 ? this.current : random.pick(this.#versions))
  }
}
