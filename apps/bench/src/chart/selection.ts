/** Selects the results in the chart. The selection does not depend on which system is faster. */
import { advantage, type Row } from '../report.ts'
import { summarize } from '../statistics.ts'
import type { Group } from './svg.ts'

const TABLE_ROWS = [
  ...['get a row', '20 rows by index', 'transfer between two rows'].flatMap((what) => [
    `${what}, 1 in flight`,
    `${what}, 64 in flight`,
  ]),
  'insert 10,000 rows, 1 in flight',
]

const SELECTION = [
  {
    title: 'Server vs. etcd',
    ratio: 'Coracle / etcd',
    labels: [
      'put, 1 client',
      'put, 1,000 clients',
      'put, 1 client, during warm-up',
      'linearizable get, 1 client',
      'linearizable get, 1 client at a follower',
      'linearizable get, 1,000 clients',
      'list 500 values, 4 clients',
      'memory of a member, new',
      'memory of a member, after load',
      'startup CPU time',
      'downtime after killing all members, small store',
      'failover pause, Go client with all endpoints',
    ],
  },
  {
    title: 'Raft library vs. the fastest Go library',
    ratio: 'Coracle / fastest',
    labels: [
      'proposals, 1 in flight, cold',
      'proposals, 1 in flight, warm',
      'proposals, 4,096 in flight',
    ],
  },
  ...['leader', 'follower', 'separate server'].map((deployment) => ({
    title: `Tables on a ${deployment} vs. Postgres`,
    ratio: `${deployment} / Postgres`,
    labels: TABLE_ROWS,
  })),
]

/** Returns the chart's groups, and the names of the selected results that are not in `rows`. */
export function selectGroups(rows: readonly Row[]): { groups: Group[]; missing: string[] } {
  const comparisons = rows.filter((row) => 'samples' in row)
  const missing: string[] = []
  const groups = SELECTION.map(({ title, ratio, labels }) => ({
    title,
    points: labels.flatMap((label) => {
      for (const { what, unit, ratios } of comparisons)
        if (what === label && ratios?.[ratio])
          return { label, ...summarize(ratios[ratio].map((each) => advantage(each, unit))) }
      missing.push(`${title}: ${label}`)
      return []
    }),
  }))
  return { groups: groups.filter(({ points }) => points.length > 0), missing }
}
