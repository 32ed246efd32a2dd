/**
 * Finds the `@coracle/coordination` schedules that an in-place restore affects. A schedule stores
 * its progress in the key `NAME.cursor`. Keys in this module are Latin-1 strings.
 */
import { parseProgress, type Progress } from '@coracle/coordination/internal'
import { Code, type EtcdClient } from '@coracle/etcd-client'
import { toLatin1 } from '../base/bytes.ts'
import { nullIf } from '../follow/source.ts'
import { toText } from './databases.ts'

/** A schedule that has made progress since the restore point. */
export interface AffectedSchedule {
  /** The schedule's name, including the `prefix` option of `coordination`. */
  readonly name: string
  /**
   * - `rewound`: the schedule's progress is restored. Later ticks count as missed and may run again,
   *   even with `at-most-once`.
   * - `reset`: the schedule did not exist at the restore point. Its progress is deleted, so it
   *   starts again from the current time, and its earlier ticks do not run again.
   * - `kept`: the schedule is outside the prefix. Its ticks do not run again, although their writes
   *   under the prefix are reverted.
   */
  readonly effect: 'rewound' | 'reset' | 'kept'
}

const SUFFIX = '.cursor'

export function isCursorKey(key: string): boolean {
  return key.endsWith(SUFFIX)
}

/**
 * Compares every schedule in the cluster with the backup, because a job can write under any prefix.
 * The result is sorted by key. A backed-up schedule that the user cannot read counts as affected.
 */
export async function findAffectedSchedules(
  client: EtcdClient,
  saved: ReadonlyMap<string, { readonly value: Uint8Array }>,
  prefix: string,
  signal: AbortSignal | undefined,
): Promise<readonly AffectedSchedule[]> {
  const ifDenied = nullIf(Code.PERMISSION_DENIED)
  const current =
    (await listCursorKeys(client, '', signal).catch(ifDenied)) ??
    (await listCursorKeys(client, prefix, signal))
  const schedules: AffectedSchedule[] = []
  for (const key of [...new Set([...saved.keys()].filter(isCursorKey).concat(current))].sort()) {
    const pair = await client.get(Buffer.from(key, 'latin1'), { signal }).catch(ifDenied)
    const [then, now] = [readProgress(saved.get(key)?.value), readProgress(pair?.value)]
    if (then?.tick === now?.tick && then?.attempts === now?.attempts) continue
    const effect = !key.startsWith(prefix) ? 'kept' : then === null ? 'reset' : 'rewound'
    schedules.push({ name: toText(key.slice(0, -SUFFIX.length)), effect })
  }
  return schedules
}

async function listCursorKeys(
  client: EtcdClient,
  prefix: string,
  signal: AbortSignal | undefined,
): Promise<readonly string[]> {
  const range = { prefix: Buffer.from(prefix, 'latin1') }
  const keys: string[] = []
  for await (const { pairs } of client.pages(range, { keysOnly: true, signal }))
    keys.push(...pairs.map(({ key }) => toLatin1(key)).filter(isCursorKey))
  return keys
}

function readProgress(value: Uint8Array | undefined): Progress | null {
  return value === undefined ? null : parseProgress(toLatin1(value))
}
