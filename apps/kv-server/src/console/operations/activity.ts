/** Aggregates request statistics across members. Each member tracks only its own requests. */
import type { Activity, Load, RequestOf } from '@coracle/console/api'
import { type Int64, toSafeInteger } from '@coracle/etcd-protocol'
import type { ActivityInterval, ActivityResponse } from '@coracle/etcd-protocol/wire'
import { hexId } from '../../base/text/ids.ts'
import { findChild, formatKey, formatStart, parseKey } from './key-text.ts'
import type { Caller } from './operation.ts'
import { MEMBER_TIMEOUT_MS } from './reports.ts'

const TOP = 8
/** Members truncate the keys in their statistics to this length. */
const RECORDED_KEY_BYTES = 200

/**
 * Fetches statistics from this member and its peers. A peer's report is null if the request fails.
 */
async function fetchReports({ etcd, options }: Caller) {
  const { members, status } = await etcd.raw.call('coracle.Inspection/Report', {}, options)
  const own = await etcd.raw.call('coracle.Inspection/Activity', {}, options)
  const fetchReport = async (id: Int64): Promise<ActivityResponse | null> =>
    hexId(id) === hexId(status?.header?.member_id)
      ? own
      : etcd.raw
          .call(
            'coracle.Inspection/Activity',
            { member_id: id },
            { ...options, timeoutMs: MEMBER_TIMEOUT_MS },
          )
          .catch(() => null)
  const all = await Promise.all(
    members.map(async ({ ID, name }) => ({
      member: name || hexId(ID),
      report: await fetchReport(ID),
    })),
  )
  return { own, all, reports: all.flatMap(({ report }) => report ?? []) }
}

export async function activity(_request: object, caller: Caller): Promise<Activity> {
  const { own, all, reports } = await fetchReports(caller)
  const loads = reports.flatMap(toLoads)
  const slow = all.flatMap(({ member, report }) =>
    (report?.slow_requests ?? []).map(({ client, method, key, micros, age_ms }) => ({
      member,
      client,
      method,
      key: formatRecorded(key),
      ms: toSafeInteger(micros) / 1_000,
      ageMs: toSafeInteger(age_ms),
    })),
  )
  const lagging = all.flatMap(({ member, report }) =>
    (report?.lagging_watchers ?? []).map(({ client, key, revisions }) => ({
      member,
      client,
      key: formatKey(key),
      revisions: toSafeInteger(revisions),
    })),
  )
  return {
    intervalMs: own.interval_ms,
    series: toSeries(reports, own.interval_ms),
    prefixes: busiest(loads, 'prefix'),
    clients: busiest(loads, 'client'),
    slowRequests: slow.sort((a, b) => b.ms - a.ms).slice(0, TOP),
    laggingWatchers: lagging.sort((a, b) => b.revisions - a.revisions).slice(0, TOP),
    missing: all.filter(({ report }) => report === null).map(({ member }) => member),
  }
}

export async function writers(request: RequestOf<'writers'>, caller: Caller): Promise<Load[]> {
  const prefix = parseKey(request.prefix)
  const { reports } = await fetchReports(caller)
  const loads = reports.flatMap(toLoads).flatMap((load) => {
    const key = parseKey(load.prefix)
    const isBelow = key.length > prefix.length && prefix.equals(key.subarray(0, prefix.length))
    return isBelow && load.writtenBytes > 0
      ? { ...load, prefix: formatKey(findChild(prefix, key).name) }
      : []
  })
  const byBytes = summed(loads, toLoadKey).sort((a, b) => b.writtenBytes - a.writtenBytes)
  return summed(byBytes, (load) => load.prefix)
}

/**
 * Merges the members' statistics into one time series. Samples are matched by age rather than by
 * timestamp, so clock skew does not affect the result.
 */
function toSeries(reports: readonly ActivityResponse[], intervalMs: number): Activity['series'] {
  type Field = (interval: ActivityInterval) => Int64 | undefined
  const length = Math.max(0, ...reports.map(({ intervals }) => intervals.length))
  const columns = Array.from({ length }, (_, at) =>
    reports.flatMap(({ intervals }) => intervals[length - 1 - at] ?? []),
  )
  const selectValues = (field: Field): number[][] =>
    columns.map((column) => column.map((interval) => toSafeInteger(field(interval))))
  const rate = (field: Field) =>
    selectValues(field).map((counts) => (1_000 * counts.reduce((a, b) => a + b)) / intervalMs)
  const slowest = (field: Field) =>
    selectValues(field).map((micros) => Math.max(...micros) / 1_000 || null)
  return {
    reads: rate(({ reads }) => reads?.count),
    writes: rate(({ writes }) => writes?.count),
    failures: rate(({ failures }) => failures),
    readMedian: slowest(({ reads }) => reads?.median_micros),
    readP99: slowest(({ reads }) => reads?.p99_micros),
    writeMedian: slowest(({ writes }) => writes?.median_micros),
    writeP99: slowest(({ writes }) => writes?.p99_micros),
  }
}

function formatRecorded(key: Uint8Array): string {
  return key.length < RECORDED_KEY_BYTES ? formatKey(key) : formatStart(key)
}

function toLoads({ loads, window_ms }: ActivityResponse): Load[] {
  const rate = (count: Int64): number => (1_000 * toSafeInteger(count)) / window_ms
  return loads.map(({ client, prefix, reads, writes, written_bytes }) => ({
    client,
    prefix: formatRecorded(prefix),
    reads: rate(reads),
    writes: rate(writes),
    writtenBytes: rate(written_bytes),
  }))
}

/**
 * Returns the top prefixes or clients by request rate and by bytes written. Write volume is
 * included because it drives database growth.
 */
function busiest(loads: readonly Load[], by: 'prefix' | 'client'): Load[] {
  const pairs = summed(loads, toLoadKey)
  const groups = summed(pairs, (load) => load[by])
  const largest = groups.toSorted((a, b) => b.writtenBytes - a.writtenBytes).slice(0, TOP / 2)
  return groups.filter((group, at) => at < TOP || largest.includes(group))
}

function toLoadKey({ client, prefix }: Load): string {
  return `${client}\0${prefix}`
}

/**
 * Groups request statistics by `toGroup` and sums each group. The result is sorted by request rate,
 * highest first. The `client` and `prefix` fields are copied from the group's first entry.
 */
function summed(loads: readonly Load[], toGroup: (load: Load) => string): Load[] {
  const groups = new Map<string, Load>()
  for (const load of loads) {
    const sum = groups.get(toGroup(load))
    groups.set(
      toGroup(load),
      sum
        ? {
            ...sum,
            reads: sum.reads + load.reads,
            writes: sum.writes + load.writes,
            writtenBytes: sum.writtenBytes + load.writtenBytes,
          }
        : load,
    )
  }
  return [...groups.values()].sort((a, b) => b.reads + b.writes - a.reads - a.writes)
}
