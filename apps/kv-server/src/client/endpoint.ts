/** `coracle endpoint`: per-member health, status and hash. */
import { toBigInt, toSafeInteger, toUnsigned } from '@coracle/etcd-protocol'
import type { HashKVResponse, StatusResponse } from '@coracle/etcd-protocol/wire'
import { goQuoted } from '../base/text/escapes.ts'
import { hexId } from '../base/text/ids.ts'
import { formatTable } from '../base/text/table.ts'
import { formatDecimalBytes } from '../base/text/units.ts'
import type { ClientCommand, CommandGroup } from './client-command.ts'
import { type EndpointResult, queryEach, CLUSTER, type ClusterFlag } from './each-member.ts'
import { health } from './endpoint-health.ts'
import { integerOption } from './flags.ts'
import { fieldLines, formatJson, headerFields, type Style } from './formats.ts'
import { printError, printIgnoringEpipe } from './output.ts'

/** Describes how to format an RPC's responses. */
interface Report<Response> {
  /** The RPC name, also used as the response key in JSON output. */
  readonly method: 'Status' | 'HashKV'
  readonly subject: string
  /** Formatters for the columns after ENDPOINT, keyed by column title. */
  readonly columns: Readonly<Record<string, (response: Response) => string | bigint | boolean>>
  readonly fields: (response: Response, endpoint: string) => Parameters<typeof fieldLines>[0]
}

const STATUS: Report<StatusResponse> = {
  method: 'Status',
  subject: 'status',
  columns: {
    ID: ({ header }) => hexId(header?.member_id),
    VERSION: ({ version }) => version,
    'STORAGE VERSION': ({ storageVersion }) => storageVersion,
    'DB SIZE': ({ dbSize }) => formatDecimalBytes(toSafeInteger(dbSize)),
    'IN USE': ({ dbSizeInUse }) => formatDecimalBytes(toSafeInteger(dbSizeInUse)),
    'PERCENTAGE NOT IN USE': ({ dbSize, dbSizeInUse }) =>
      `${toBigInt(dbSize) === 0n ? 0 : 100n - (toBigInt(dbSizeInUse) * 100n) / toBigInt(dbSize)}%`,
    QUOTA: ({ dbSizeQuota }) => formatDecimalBytes(toSafeInteger(dbSizeQuota)),
    'IS LEADER': ({ header, leader }) => toUnsigned(leader) === toUnsigned(header?.member_id),
    'IS LEARNER': ({ isLearner }) => isLearner,
    'RAFT TERM': ({ raftTerm }) => toUnsigned(raftTerm),
    'RAFT INDEX': ({ raftIndex }) => toUnsigned(raftIndex),
    'RAFT APPLIED INDEX': ({ raftAppliedIndex }) => toUnsigned(raftAppliedIndex),
    ERRORS: ({ errors }) => errors.join(', '),
    'DOWNGRADE TARGET VERSION': ({ downgradeInfo }) => downgradeInfo?.targetVersion ?? '',
    'DOWNGRADE ENABLED': ({ downgradeInfo }) => downgradeInfo?.enabled ?? false,
  },
  fields: (response, endpoint) => ({
    Version: goQuoted(response.version),
    StorageVersion: goQuoted(response.storageVersion),
    DBSize: toBigInt(response.dbSize),
    DBSizeInUse: toBigInt(response.dbSizeInUse),
    DBSizeQuota: toBigInt(response.dbSizeQuota),
    Leader: toUnsigned(response.leader),
    IsLearner: response.isLearner,
    RaftIndex: toUnsigned(response.raftIndex),
    RaftTerm: toUnsigned(response.raftTerm),
    RaftAppliedIndex: toUnsigned(response.raftAppliedIndex),
    Errors: `[${response.errors.join(' ')}]`,
    Endpoint: goQuoted(endpoint),
    DowngradeTargetVersion: goQuoted(response.downgradeInfo?.targetVersion ?? ''),
    DowngradeEnabled: response.downgradeInfo?.enabled ?? false,
  }),
}

const HASH: Report<HashKVResponse> = {
  method: 'HashKV',
  subject: 'hash',
  columns: {
    HASH: ({ hash }) => String(hash),
    'HASH REVISION': ({ hash_revision: revision }) => toBigInt(revision),
  },
  fields: ({ hash, hash_revision: revision }, endpoint) => ({
    Endpoint: goQuoted(endpoint),
    Hash: String(hash),
    HashRevision: toBigInt(revision),
  }),
}

const status: ClientCommand<ClusterFlag> = {
  description: 'Prints the version, database size and Raft state of each endpoint.',
  formats: ['json', 'fields', 'table'],
  options: [CLUSTER],
  isDiagnostic: () => true,
  async run(context) {
    const answers = await queryEach(context, ({ raw }) =>
      raw.call('etcdserverpb.Maintenance/Status'),
    )
    return await printReport(STATUS, answers, context.flags)
  },
}

const hashkv: ClientCommand<ClusterFlag & { readonly rev?: number }> = {
  description: 'Prints the key-value history hash of each endpoint, for comparing members.',
  formats: ['json', 'fields', 'table'],
  options: [CLUSTER, integerOption('rev', 'maximum revision to hash (default: latest)')],
  isDiagnostic: () => true,
  async run(context) {
    const answers = await queryEach(context, ({ raw }) =>
      raw.call('etcdserverpb.Maintenance/HashKV', { revision: context.flags.rev ?? 0 }),
    )
    return await printReport(HASH, answers, context.flags)
  },
}

export const endpoint: CommandGroup = { commands: { health, status, hashkv } }

/** Prints each endpoint's response or error, and returns the exit code. */
async function printReport<Response extends StatusResponse | HashKVResponse>(
  report: Report<Response>,
  answers: readonly EndpointResult<Response>[],
  style: Style,
): Promise<number> {
  for (const { endpoint: at, error } of answers)
    if (error)
      printError(`Failed to get the ${report.subject} of endpoint ${at} (${error.message})`)
  const rows = answers.flatMap((each) =>
    each.error ? [] : [[each.endpoint, each.result] as const],
  )
  await printIgnoringEpipe(formatReport(report, rows, style))
  return rows.length === answers.length ? 0 : 1
}

function formatReport<Response extends StatusResponse | HashKVResponse>(
  { method, columns, fields }: Report<Response>,
  rows: readonly (readonly [string, Response])[],
  style: Style,
): readonly string[] {
  const cells = rows.map(([at, response]) => [
    at,
    ...Object.values(columns).map((cell) => String(cell(response))),
  ])
  switch (style.writeOut) {
    case 'simple':
      return cells.map((row) => row.join(', '))
    case 'table':
      return formatTable(['ENDPOINT', ...Object.keys(columns)], cells)
    case 'fields':
      return rows.flatMap(([at, response]) => [
        ...headerFields(response.header, style),
        ...fieldLines(fields(response, at)),
        '',
      ])
    case 'json': {
      const objects = rows.map(
        ([at, response]) =>
          `{"Endpoint":${JSON.stringify(at)},"${method}":${formatJson(`etcdserverpb.${method}Response`, response)}}`,
      )
      return [objects.length === 0 ? 'null' : `[${objects.join(',')}]`]
    }
  }
}
