/** Builds the views and reports that hosts exchange. */
import type { Poll } from '../../src/group-host/rules/poll.ts'
import { NO_RECORD } from '../../src/group-host/rules/records.ts'
import type { ReplicaState, Report } from '../../src/group-host/rules/reports.ts'
import type { View } from '../../src/group-host/view.ts'
import type { Peer } from '../../src/types.ts'

export const peersOf = (ids: Iterable<string>): Peer[] =>
  Array.from(ids, (id) => ({ id, address: id[0]! }))

/** By default, a view of a group that has committed entries. `voters` are separated by spaces. */
export function view(voters = 'a b c', fields: Partial<View> = {}): View {
  const ids = voters.split(' ')
  return { id: 'g', cluster: 1, replicas: ids, voters: ids, term: 2, index: 5, ...fields }
}

/** A view of a group that has only its first entry. */
export function unwritten(voters = 'a b c', fields: Partial<View> = {}): View {
  return view(voters, { cluster: null, term: 1, index: 1, ...fields })
}

export function running(
  identity: View,
  state: Partial<ReplicaState> = {},
  fields: Partial<Report> = {},
): Report {
  const replica = {
    identity,
    peers: peersOf([...identity.voters, ...(identity.learners ?? [])]),
    removed: [],
    isInitial: true,
    leader: null,
    last: { term: identity.term, index: identity.index ?? 0 },
    ...state,
  }
  return { ...stopped(identity), replica, ...fields } as Report
}

/** The report of a replica that is stored, but not running. */
export function stopped(identity: View | undefined, fields: Partial<Report> = {}): Report {
  return { generation: 0, state: 'live', identity, deleted: [], replica: null, ...fields } as Report
}

/** The report of a process whose replica has ended. */
export function gone(fields: Partial<Report> = {}): Report {
  return { ...NO_RECORD, generation: 0, replica: null, ...fields } as Report
}

/** The report of a process that has never had a replica. */
export const NONE: Report = gone({ generation: -1 })

export type Reports = Readonly<Record<string, Report | null>>

export const pollOf = (reports: Reports): Poll => new Map(Object.entries(reports))
