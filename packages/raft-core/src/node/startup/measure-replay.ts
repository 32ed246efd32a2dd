/** Estimates the size of the entries that a node must replay, because a storage does not report it. */
import type { Storage } from '../../contracts/storage.ts'
import { assert } from '../../errors.ts'
import type { RaftInit } from '../../protocol/raft.ts'
import type { LogIndex } from '../../types.ts'

/** A leader that keeps entries for a slow follower lets its log grow to this many snapshot intervals. */
const EXEMPT_INTERVALS = 2
const SAMPLE_BYTES = 64 << 10
/** A sample stands for at most this share of the remaining entries, so the latest additions are measured exactly. */
const SAMPLE_SHARE = 1 / 5
/** It stands for at most this many times its own entries, or one large entry could make a follower seem full. */
const MAX_WEIGHT = 16

/** Samples the entries in [from, to). `intervalBytes` is the log growth between two snapshots. */
export async function measureReplay(
  storage: Pick<Storage, 'entries'>,
  { from, to, intervalBytes }: { from: LogIndex; to: LogIndex; intervalBytes: number },
): Promise<RaftInit['replay']> {
  if (from >= to) return undefined
  let totalBytes = 0
  for (let next = from; next < to;) {
    const { count, bytes } = await readSample(storage, next, to)
    const length = Math.min(
      MAX_WEIGHT * count,
      Math.max(count, Math.floor(SAMPLE_SHARE * (to - next))),
    )
    totalBytes += (length * bytes) / count
    next += length
  }
  const dataBytes = totalBytes / (to - from)
  const exemptEntries = Math.floor((EXEMPT_INTERVALS * intervalBytes) / dataBytes)
  return { dataBytes, exemptIndex: from - 1 + exemptEntries }
}

/** A read stops before an entry that does not fit, so a single one would miss the large entries. */
async function readSample(
  storage: Pick<Storage, 'entries'>,
  from: LogIndex,
  to: LogIndex,
): Promise<{ count: number; bytes: number }> {
  const end = Math.min(to, from + SAMPLE_BYTES)
  let [count, bytes] = [0, 0]
  while (from + count < end && bytes < SAMPLE_BYTES) {
    const entries = await storage.entries(from + count, end, { maxBytes: SAMPLE_BYTES - bytes })
    assert(entries.length > 0, 'the storage returns the requested entries')
    for (const { data } of entries) bytes += Math.max(1, data.length)
    count += entries.length
  }
  return { count, bytes }
}
