import type { NodeId } from '../types.ts'
import type { GroupRecord } from './records.ts'
import { membersOf } from './view.ts'

/** The records of the unloaded replicas. They are kept as JSON, which needs the least memory. */
export class UnloadedRecords {
  readonly #json = new Map<string, string>()
  /** The number of records by their members, so that the status need not parse them all. */
  readonly #byMembers = new Map<string, number>()

  get size(): number {
    return this.#json.size
  }

  names(): Iterable<string> {
    return this.#json.keys()
  }

  has(name: string): boolean {
    return this.#json.has(name)
  }

  get(name: string): GroupRecord | undefined {
    const json = this.#json.get(name)
    return json === undefined ? undefined : (JSON.parse(json) as GroupRecord)
  }

  add(name: string, record: GroupRecord, json: string = JSON.stringify(record)): void {
    this.#json.set(name, json)
    this.#count(record, 1)
  }

  /** Removes and returns a record. */
  take(name: string): GroupRecord | undefined {
    const record = this.get(name)
    if (record !== undefined) this.#count(record, -1)
    this.#json.delete(name)
    return record
  }

  /** Counts the groups that have a member for which `matches` is true. */
  countWith(matches: (member: NodeId) => boolean): number {
    let total = 0
    for (const [members, count] of this.#byMembers)
      if ((JSON.parse(members) as NodeId[]).some(matches)) total += count
    return total
  }

  #count({ identity }: GroupRecord, change: number): void {
    const members = JSON.stringify(identity ? membersOf(identity).toSorted() : [])
    const count = (this.#byMembers.get(members) ?? 0) + change
    if (count > 0) this.#byMembers.set(members, count)
    else this.#byMembers.delete(members)
  }
}
