import { assert } from '../errors.ts'
import type { AppendEntries, Heartbeat, Receipt, Receipts } from '../messages.ts'
import type { Raft } from '../protocol/raft.ts'
import type { Entry, LogIndex, Position } from '../types.ts'

/**
 * The number of deduplication records kept after pruning, which runs when the list doubles in size.
 * The value is large enough that lagging followers rarely need a pruned record.
 */
const KEPT_RECEIPTS = 2_048

const NO_RECEIPTS: readonly Receipt[] = Object.freeze([])

type LogView = Pick<Raft, 'firstIndex' | 'lastIndex' | 'termAt'>

/**
 * Keeps deduplication records (receipts), which map recent log entries to the follower that
 * forwarded them.
 *
 * Suppose follower B forwards a command to leader A, which replicates the command to C and crashes
 * before replying. C is then elected and commits the command. B cannot recognize its entry by
 * content, because C may have proposed an identical command. The records are therefore replicated
 * along with the entries. They are kept only in memory, so each node also advertises the first
 * index that its records fully cover.
 */
export class ReceiptTracker {
  readonly #log: LogView
  /** One deduplication record per forwarded batch, in log order. */
  #receipts: Receipt[] = []
  /**
   * Every forwarded entry at or after this index has a deduplication record. The index never
   * decreases.
   */
  #completeFrom: LogIndex

  constructor(log: LogView) {
    this.#log = log
    this.#completeFrom = log.lastIndex + 1
  }

  /** Records a forwarded batch that this node appended as leader. */
  record(receipt: Receipt): void {
    assert(endOf(receipt) === this.#log.lastIndex + 1, 'a new receipt covers the end of the log')
    this.#dropReplaced()
    this.#add(receipt)
    assert(this.#receipts.at(-1) === receipt, 'receipts are recorded in log order')
  }

  /**
   * Stores the deduplication records from an AppendEntries message that the protocol has already
   * handled. Returns the appended entries for which records may be missing.
   */
  copyFrom({ entries, receipts }: AppendEntries): readonly Entry[] {
    const [first] = entries
    const last = entries.at(-1)
    if (first === undefined || last === undefined || !this.#isInLog(last)) return NO_ENTRIES
    this.#dropReplaced()
    for (const receipt of receipts?.batches ?? NO_RECEIPTS) this.#add(receipt)
    const knownFrom = Math.min(receipts?.completeFrom ?? Infinity, last.index + 1)
    if (knownFrom <= first.index) return NO_ENTRIES
    this.#forgetBefore(knownFrom)
    return entries.slice(0, knownFrom - first.index)
  }

  /**
   * Finds where a forwarded batch was appended, searching after index `after`. Returns null if the
   * batch is not in the log.
   */
  find({ node, id }: Pick<Receipt, 'node' | 'id'>, after: LogIndex): Receipt | 'unknown' | null {
    const found = this.#receipts.findLast(
      (each) => each.first.index <= after || (each.id === id && each.node === node),
    )
    if (found !== undefined && found.first.index > after) return found
    return this.#completeFrom <= after + 1 ? null : 'unknown'
  }

  /** Selects the deduplication records to attach to an outgoing message. */
  select(message: AppendEntries | Heartbeat): Receipts {
    const completeFrom = this.#completeFrom
    if (message.type === 'heartbeat' || message.entries.length === 0)
      return { completeFrom, batches: NO_RECEIPTS }
    const all = this.#receipts
    const from = message.prevLog.index + 1
    const to = from + message.entries.length
    const end = all.findLastIndex(({ first }) => first.index < to) + 1
    let start = end
    while (start > 0 && endOf(all[start - 1] as Receipt) > from) start -= 1
    return { completeFrom, batches: start === end ? NO_RECEIPTS : all.slice(start, end) }
  }

  #add(receipt: Receipt): void {
    // Skip duplicates: a batch can span several messages, and messages can be resent.
    if (receipt.first.index <= (this.#receipts.at(-1)?.first.index ?? 0)) return
    if (this.#receipts.push(receipt) <= 2 * KEPT_RECEIPTS) return
    for (const old of this.#receipts.splice(0, KEPT_RECEIPTS)) this.#forgetBefore(endOf(old))
  }

  /**
   * Removes deduplication records from the end of the list if their log entries were truncated or
   * compacted.
   */
  #dropReplaced(): void {
    for (let last = this.#receipts.at(-1); last !== undefined; last = this.#receipts.at(-1)) {
      if (this.#isInLog(last.first)) return
      if (last.first.index < this.#log.firstIndex) this.#forgetBefore(endOf(last))
      this.#receipts.pop()
    }
  }

  #forgetBefore(index: LogIndex): void {
    this.#completeFrom = Math.max(this.#completeFrom, index)
  }

  #isInLog({ index, term }: Position): boolean {
    const log = this.#log
    return index >= log.firstIndex && index <= log.lastIndex && log.termAt(index) === term
  }
}

const NO_ENTRIES: readonly Entry[] = Object.freeze([])

function endOf({ first, accepted }: Receipt): LogIndex {
  return first.index + accepted
}
