import { processOf } from '../../shared-transport/replica-id.ts'
import type { NodeId } from '../../types.ts'
import { positionOf } from '../rules/position.ts'
import type { GroupRecord } from '../rules/records.ts'
import { membersOf, type View } from '../rules/view.ts'

/** Shared by all groups whose members have the same node ids. */
interface Members {
  readonly key: string
  readonly processes: readonly NodeId[]
  groups: number
}

/** The record is kept as JSON, which needs the least memory. The other fields avoid parsing it. */
export interface UnloadedRecord {
  readonly json: string
  readonly members: Members
  readonly position: string
  readonly needsLeader: boolean
}

/** The records of the unloaded replicas. */
export class UnloadedRecords {
  readonly #records = new Map<string, UnloadedRecord>()
  readonly #members = new Map<string, Members>()

  get size(): number {
    return this.#records.size
  }

  names(): Iterable<string> {
    return this.#records.keys()
  }

  peek(name: string): UnloadedRecord | undefined {
    return this.#records.get(name)
  }

  get(name: string): GroupRecord | undefined {
    const json = this.#records.get(name)?.json
    return json === undefined ? undefined : (JSON.parse(json) as GroupRecord)
  }

  add(name: string, record: GroupRecord, json: string = JSON.stringify(record)): void {
    const view = record.identity as View
    const key = JSON.stringify([view.voters, view.outgoing, view.learners])
    const members = this.#members.get(key) ?? {
      key,
      processes: membersOf(view).map(processOf),
      groups: 0,
    }
    if (members.groups++ === 0) this.#members.set(key, members)
    const needsLeader = record.needsLeader === true
    this.#records.set(name, { json, members, position: positionOf(view), needsLeader })
  }

  /** Removes and returns a record. */
  take(name: string): GroupRecord | undefined {
    const members = this.#records.get(name)?.members
    if (members === undefined) return undefined
    if (--members.groups === 0) this.#members.delete(members.key)
    const record = this.get(name)
    this.#records.delete(name)
    return record
  }

  /** Counts the groups that have a member on a process for which `matches` is true. */
  countWith(matches: (process: NodeId) => boolean): number {
    let total = 0
    for (const { processes, groups } of this.#members.values())
      if (processes.some(matches)) total += groups
    return total
  }
}
