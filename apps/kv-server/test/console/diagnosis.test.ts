import { codecOf } from '@coracle/etcd-protocol'
import { expect, test } from 'vitest'
import {
  type ClusterFacts,
  diagnose,
  type MemberFacts,
  type StatusFacts,
} from '../../src/console/health/diagnosis.ts'
import { toReport } from '../../src/console/health/poll.ts'

const WELL: StatusFacts = {
  leaderId: '1',
  term: 2,
  appliedIndex: 20_000,
  version: '3.6.0',
  sizeInUseBytes: 100,
  quotaBytes: 1_024,
  quotaUsedBytes: 100,
  errors: [],
}

function cluster(...statuses: readonly (Partial<StatusFacts> | null)[]): ClusterFacts {
  const members = statuses.map((status, i): MemberFacts => ({
    id: `${i + 1}`,
    name: `m${i + 1}`,
    isLearner: false,
    status: status && { ...WELL, ...status },
    silentMs: 12_000,
  }))
  return { members, alarms: [] }
}

const well = cluster({}, {}, {})
const lost = { leaderId: null, errors: ['etcdserver: no leader'] }
const moving = { errors: ['unfinished migration: it follows'] }
const behind = { errors: ['catching up: it may be old'] }
const full = { errors: ['disk full'] }
const learner = { id: 'f', name: '', isLearner: true, status: null }

test.each<[string, string, ClusterFacts]>([
  ['ok', 'would survive the loss of one member', well],
  ['ok', 'needs three voting members', cluster({})],
  [
    'warning',
    'm3 has not responded for 12 s. The cluster works, and would not survive another loss.',
    cluster({}, {}, null),
  ],
  ['warning', 'would survive one more loss', cluster({}, {}, {}, {}, null)],
  ['warning', 'has not started. It is a learner', { ...well, members: [...well.members, learner] }],
  ['warning', 'm2 is running, but has no contact', cluster({}, { ...lost, term: 9 }, {})],
  ['critical', 'needs 2 of its 3 voting members', cluster({}, null, null)],
  [
    'warning',
    'has a quorum, but m2, m3 cannot be reached',
    { ...cluster({}, null, null), hasQuorum: true },
  ],
  ['critical', 'has no leader', cluster(null, lost, lost)],
  ['critical', 'm2 ran out of space', { ...well, alarms: [{ memberId: '2', type: 'NOSPACE' }] }],
  ['critical', 'data of m3 differs', { ...well, alarms: [{ memberId: '3', type: 'CORRUPT' }] }],
  [
    'critical',
    'has blocked writes',
    { ...well, alarms: [{ memberId: 'c0ac123456780003', type: 'CORRUPT' }] },
  ],
  ['warning', 'an unfinished migration', cluster(moving, moving, moving)],
  ['warning', 'm2 is catching up', cluster({}, { errors: ['catching up: it may be old'] }, {})],
  ['critical', 'm1 reports: disk full', cluster({ errors: ['disk full'] })],
  [
    'warning',
    'm2 uses 87 % of its quota of 1.0 KiB',
    cluster({ quotaUsedBytes: 850 }, { quotaUsedBytes: 900 }),
  ],
  ['warning', 'm2 is 19,000 entries behind', cluster({}, { appliedIndex: 1_000 }, {})],
  ['warning', 'm1 has a slow disk', cluster({ fsyncMs: 256 })],
  [
    'warning',
    'm1, m3 have a slow disk or too little CPU time: p99 write latency is up to 512 ms',
    cluster({ fsyncMs: 256 }, {}, { fsyncMs: 512 }),
  ],
  ['warning', 'm4, m5 are running, but have no contact', cluster({}, {}, {}, lost, lost)],
  ['warning', 'm2, m3 are catching up', cluster({}, behind, behind)],
  ['critical', 'm1, m2 report: disk full', cluster(full, full, {})],
  [
    'warning',
    '5 times in 15 min',
    { ...well, elections: [1, 2, 3, 4, 5, 1e7].map((ageMs) => ({ ageMs })) },
  ],
  ['warning', 'm1 3.6.0, m2 3.5.0', cluster({}, { version: '3.5.0' })],
  ['warning', 'm1 0.1.0, m2 0.10.0', cluster({ version: '0.1.0' }, { version: '0.10.0' })],
])('reports severity "%s" with the message "%s"', (severity, text, facts) => {
  expect(diagnose(facts)).toMatchObject([{ severity, text: expect.stringContaining(text) }])
})

test('sorts findings by severity', () => {
  const findings = diagnose(cluster({}, { errors: ['disk full'] }, null))
  expect(findings.map(({ severity }) => severity)).toEqual(['critical', 'warning'])
})

test.each([
  [300, 'ok'],
  [900, 'warning'],
])('checks the quota against the size in use (%d bytes), not the file size', (inUse, severity) => {
  const reports = codecOf('coracle.ReportResponse')
  const status = { dbSize: 1_000, dbSizeInUse: inUse, dbSizeQuota: 1_024, leader: 1, raftTerm: 2 }
  const report = toReport(reports.decode(reports.encode({ status, version: WELL.version })))
  expect(diagnose(cluster(report.status, {}, {}))).toMatchObject([{ severity }])
})

test.for([
  [{ runners: 0 }, 'critical'],
  [{ problem: 'saving changes failed' }, 'critical'],
  [{ runners: 0, ageMs: 4_000 }, 'warning'],
  [{ runners: 0, to: null }, 'warning'],
  [{}, 'warning'],
] as const)('a stale backup with status %j is reported with severity %s', ([facts, severity]) => {
  const old = { to: 'a', revision: 9, ageMs: 600_000, runners: 1, problem: null, gapAgeMs: null }
  const backup = { ...old, closed: [], ...facts }
  expect(diagnose({ ...cluster({}, {}, {}), backup })).toMatchObject([{ severity }])
})

test.for([
  [{}, /^The cluster is healthy/],
  [{ ageMs: 600_000 }, /^The backup is 10 min old\.$/],
  [{ runners: 0 }, /No backup agent is running/],
  [{ problem: 'saving changes failed' }, /The backup agent reports: saving changes failed/],
  [{ gapAgeMs: 5_000 }, /^The backup had a gap 5 s ago/],
  [{ revision: 0, problem: 'no bucket' }, /^There is no backup yet/],
  [{ warnings: ['removing old files failed'] }, /removing old files failed/],
  [{ closed: ['shop/'] }, /^An in-place restore has closed the database shop\//],
] as const)('backup status %j is diagnosed as: %s', ([facts, text]) => {
  const well = {
    to: 'a',
    revision: 9,
    ageMs: 4_000,
    runners: 1,
    problem: null,
    gapAgeMs: null,
    closed: [],
  }
  const findings = diagnose({ ...cluster({}, {}, {}), backup: { ...well, ...facts } })
  expect(findings).toMatchObject([{ text: expect.stringMatching(text) }])
})
