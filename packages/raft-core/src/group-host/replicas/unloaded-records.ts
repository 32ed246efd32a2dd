import { processOf } from '../../shared-transport/replica-id.ts'
import type { NodeId } from '../../types.ts'
import { positionOf } from '../rules/position.ts'
import type { UnloadedRecord } from '../rules/records.ts'
import { membersOf } from '../view.ts'

/** Shared by all groups whose members have the same node ids, and that agree in `needsLeader`. */
interface Placement {
  readonly key: string
  readonly processes: readonly NodeId[]
  /** The record of one of these groups. */
  readonly example: UnloadedRecord
  groups: number
}

/** The record is kept as JSON, which needs the least memory. The other fields avoid parsing it. */
export interface Summary {
  readonly json: string
  readonly placement: Placement
  readonly position: string
}

/** The records of the unloaded replicas. */
export class UnloadedRecords {
  readonly #records = new Map<string, Summary>()
  readonly #placements = new Map<string, Placement>()

  get size(): number {
    return this.#records.size
  }

  names(): Iterable<string> {
    return this.#records.keys()
  }

  peek(name: string): Summary | undefined {
    return this.#records.get(name)
  }

  get(name: string): UnloadedRecord | undefined {
    const json = this.#records.get(name)?.json
    return json === undefined ? undefined : (JSON.parse(json) as UnloadedRecord)
  }

  add(name: string, record: UnloadedRecord, json: string = JSON.stringify(record)): void {
    const view = record.identity
    const key = JSON.stringify([view.voters, view.outgoing, view.learners, record.needsLeader])
    const placement = this.#placements.get(key) ?? {
      key,
      processes: membersOf(view).map(processOf),
      example: record,
      groups: 0,
    }
    if (placement.groups++ === 0) this.#placements.set(key, placement)
    this.#records.set(name, { json, placement, position: positionOf(view) })
  }

  /** Removes and returns a record. */
  take(name: string): UnloadedRecord | undefined {
    const placement = this.#records.get(name)?.placement
    if (placement === undefined) return undefined
    if (--placement.groups === 0) this.#placements.delete(placement.key)
    const record = this.get(name)
    this.#records.delete(name)
    return record
  }

  /** Lists the groups that match. `matches` must depend only on the members and on `needsLeader`. */
  namesWith(matches: (record: UnloadedRecord) => boolean): readonly string[] {
    const found = new Set([...this.#placements.values()].filter(({ example }) => matches(example)))
    const names: string[] = []
    if (found.size === 0) return names
    for (const [name, { placement }] of this.#records) if (found.has(placement)) names.push(name)
    return names
  }
}
