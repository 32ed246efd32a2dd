/** Estimates the size of the entries that a node must replay, because a storage does not report it. */
import type { Storage } from '../../contracts/storage.ts'
import { assert } from '../../errors.ts'
import type { RaftInit } from '../../protocol/raft.ts'
import type { LogIndex } from '../../types.ts'

/** A leader that keeps entries for a slow follower lets its log grow to this many snapshot intervals. */
const EXEMPT_INTERVALS = 2
/** Samples grow with the log, because a storage may read a whole large record for each. */
const MIN_SAMPLE_BYTES = 128 << 10
const MAX_SAMPLE_BYTES = 2 << 20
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
    const maxBytes = Math.min(
      MAX_SAMPLE_BYTES,
      MIN_SAMPLE_BYTES + Math.floor(totalBytes / MAX_WEIGHT),
    )
    const { count, bytes } = await readSample(storage, next, to, maxBytes)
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

/** A read stops before an entry that does not fit, so a single one could miss the large entries. */
async function readSample(
  storage: Pick<Storage, 'entries'>,
  from: LogIndex,
  to: LogIndex,
  maxBytes: number,
): Promise<{ count: number; bytes: number }> {
  const end = Math.min(to, from + maxBytes)
  let [count, bytes] = [0, 0]
  while (from + count < end && bytes < maxBytes / 2) {
    const entries = await storage.entries(from + count, end, { maxBytes: maxBytes - bytes })
    assert(entries.length > 0, 'the storage returns the requested entries')
    for (const { data } of entries) bytes += Math.max(1, data.length)
    count += entries.length
  }
  return { count, bytes }
}
