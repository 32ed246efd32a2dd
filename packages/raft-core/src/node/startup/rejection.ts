/**
 * Keeps a node out of its cluster once it has proof that its storage must not be used. Such a node has
 * forgotten votes or acknowledged entries (thesis 3.8). The proof comes from a running peer, so it must be
 * stored. Otherwise, a supervisor would restart the node until that peer is down.
 *
 * The rejection is stored in the high bits of the commit index, because every storage keeps that field.
 * Older releases do not start either, because the index is beyond the end of the log.
 */
import { crc32 } from '../../codec/crc32.ts'
import type { AppendBatch, Storage, Stored } from '../../contracts/storage.ts'
import { LOST_LOG, RaftError } from '../../errors.ts'
import type { HardState, LogIndex, NodeId } from '../../types.ts'
import { INCOMPLETE_COPY } from './owner.ts'

const REJECTED = 2 ** 52
/** Set if the cause is a lost log, and clear for a copy. */
const HAS_LOST_LOG = 2 ** 51
/** Selects the second of two tokens, so that an override that is already set never matches. */
const ALTERNATE = 2 ** 50

/** @internal */
export type RejectionCause = 'copy' | 'lost-log'

/**
 * The next step after each kind of rejection, in the terms of one product.
 *
 * @internal
 */
export interface RejectionAdvice extends Readonly<Record<RejectionCause, string>> {
  /** Formats the option or flag that clears a rejection. */
  readonly override: (token: string) => string
}

/** @internal */
export const NODE_ADVICE: RejectionAdvice = {
  copy: 'Leave that member as it is. For a separate system, restore a backup',
  'lost-log':
    'If its current data still exists, use that data. Otherwise, replace this member: start a node ' +
    'with a new id and empty storage, and call replaceMember on the leader',
  override: (token) => `clearRejection: '${token}'`,
}

const CAUSES = {
  copy: {
    diagnosis: 'this data is a copy, because its member was found running at another address',
    exception: 'If it is not a copy, or now has its own cluster name',
  },
  'lost-log': {
    diagnosis: LOST_LOG,
    exception: 'If no quorum exists without it, and you accept the loss of acknowledged writes',
  },
}

interface Options {
  readonly id: NodeId
  readonly storage: Pick<Storage, 'append'>
  readonly clearRejection?: string | undefined
  readonly rejectionAdvice?: RejectionAdvice | undefined
}

/**
 * Checks, stores and clears the rejection of one storage.
 *
 * @internal
 */
export class RejectionRecord {
  readonly #id: NodeId
  readonly #storage: Pick<Storage, 'append'>
  readonly #override: string | undefined
  readonly #advice: RejectionAdvice

  constructor({ id, storage, clearRejection, rejectionAdvice = NODE_ADVICE }: Options) {
    this.#id = id
    this.#storage = storage
    this.#override = clearRejection
    this.#advice = rejectionAdvice
  }

  /** Throws `WRONG_STORAGE` if the storage is rejected, unless the override has its token. */
  check(stored: Stored): void {
    const marker = this.#findBlocking(stored)
    if (marker === null) return
    const cause = causeOf(marker)
    const message = `${CAUSES[cause].diagnosis}. ${this.#describe(marker)}`
    throw Object.assign(new RaftError('WRONG_STORAGE', message), { rejection: cause })
  }

  /**
   * A recovered copy has none of its original's peers, so it needs no override. A recovery from a lost log
   * would discard writes that other members may still have.
   */
  checkRecovery(stored: Stored): void {
    const marker = this.#findBlocking(stored)
    if (marker === null || causeOf(marker) === 'copy') return
    throw new RaftError(
      'RECOVERY_REFUSED',
      `${LOST_LOG}. Nothing was changed. Recover another member. If none has more data, ` +
        `pass ${this.#advice.override(this.#tokenOf(marker))}`,
    )
  }

  /** Removes the rejection, if any. Call `check` first. */
  async clear(stored: Stored): Promise<void> {
    if (!isRejected(stored)) return
    const { hardState } = withoutRejection(stored)
    await this.#storage.append({ reset: null, entries: [], hardState })
  }

  /**
   * Stores a rejection together with `batch`, and resolves with the advice for the caller's error. Never
   * rejects, because a storage error must not hide that error.
   */
  async store(
    cause: RejectionCause,
    hardState: HardState,
    batch: AppendBatch | null = null,
  ): Promise<string> {
    const first = REJECTED + (cause === 'lost-log' ? HAS_LOST_LOG : 0) + hardState.commitIndex
    const commitIndex = this.#tokenOf(first) === this.#override ? first + ALTERNATE : first
    try {
      const changes = batch ?? { reset: null, entries: [] }
      await this.#storage.append({ ...changes, hardState: { ...hardState, commitIndex } })
      return this.#describe(commitIndex)
    } catch (error) {
      return this.describeUnstored(cause, String(error))
    }
  }

  describeUnstored(cause: RejectionCause, reason: string): string {
    return `That could not be recorded (${reason}), so keep this process stopped. ${this.#advice[cause]}`
  }

  #findBlocking(stored: Stored): LogIndex | null {
    const { commitIndex } = stored.hardState
    return isRejected(stored) && this.#tokenOf(commitIndex) !== this.#override ? commitIndex : null
  }

  #describe(marker: LogIndex): string {
    const cause = causeOf(marker)
    return (
      `The data is marked as rejected, and cannot be started. ${this.#advice[cause]}. ` +
      `${CAUSES[cause].exception}, pass ${this.#advice.override(this.#tokenOf(marker))}`
    )
  }

  /** Includes the node id, because the members often share their configuration. */
  #tokenOf(marker: LogIndex): string {
    const checksum = crc32(new TextEncoder().encode(`${this.#id} ${marker}`))
    // The prefix keeps configuration files from reading the token as a number.
    return `r-${checksum.toString(16).padStart(8, '0')}`
  }
}

/** @internal */
export function isRejected({ hardState: { commitIndex }, lastIndex }: Stored): boolean {
  return commitIndex >= REJECTED && commitIndex > lastIndex && commitIndex !== INCOMPLETE_COPY
}

/**
 * Returns the state with its real commit index.
 *
 * @internal
 */
export function withoutRejection(stored: Stored): Stored {
  if (!isRejected(stored)) return stored
  const commitIndex = stored.hardState.commitIndex % ALTERNATE
  return { ...stored, hardState: { ...stored.hardState, commitIndex } }
}

/**
 * Returns the cause if the error reports a rejection. Its message then already has the next step.
 *
 * @internal
 */
export function rejectionOf(error: unknown): RejectionCause | undefined {
  return (error as { readonly rejection?: RejectionCause } | null)?.rejection
}

function causeOf(marker: LogIndex): RejectionCause {
  return marker >= REJECTED + HAS_LOST_LOG ? 'lost-log' : 'copy'
}
