/** Migration commands and their log encoding. */
import { CodecError } from '@coracle/raft-core/codec'
import { Reader, Writer } from '@coracle/raft-core/internal'
import { crc32c } from '../bytes/crc32c.ts'
import { encodeRecordCommand, MIGRATION_RECORDS } from '../cluster/record-codec.ts'
import { PRESENT } from '../cluster/records.ts'
import { pick } from '../commands/codes.ts'
import {
  encodeCommand,
  list,
  MIGRATION,
  ownCommand,
  readLease,
  readLeaseGrant,
  readStrings,
  writeLease,
  writeLeaseGrant,
  writeStrings,
} from '../commands/command-codec.ts'
import type { OperationInit } from '../commands/inits.ts'
import type { LeaseGrantRequest } from '../commands/types.ts'

/**
 * A command that changes the migration phase. It takes effect only if `epoch` and `revision` match
 * the current state.
 */
export interface MigrationTransition {
  readonly type: 'transition'
  readonly phase: 'following' | 'switched' | 'finished'
  readonly epoch: number
  /** Expected store revision, or 0 to skip the check. */
  readonly revision: number
  readonly source: string
  readonly sourceUrls: readonly string[]
}

/**
 * A batch of changes replicated from the source cluster. Lease grants are applied first, then the
 * revisions, then lease removals.
 */
export interface MigrationReplay {
  readonly type: 'replay'
  /** Leases to create, or to update with a new TTL. */
  readonly granted: readonly LeaseGrantRequest[]
  /**
   * The revision that the store must be at before this batch is applied. Ignored if `revisions` is
   * empty.
   */
  readonly after: number
  /** The puts and deletes for each consecutive revision. */
  readonly revisions: readonly (readonly OperationInit[])[]
  /** Leases to remove. Leases that still have keys are skipped. */
  readonly ended: readonly bigint[]
}

/**
 * A {@link MigrationReplay} as stored in the Raft log. Each revision is encoded as a transaction.
 */
export interface LoggedReplay extends Omit<MigrationReplay, 'revisions'> {
  readonly revisions: readonly Uint8Array[]
}

/** One chunk of a command that is too large for a single Raft log entry. */
export interface Part {
  readonly type: 'part'
  /** Checksum of the complete command, which identifies the chunks that belong together. */
  readonly checksum: number
  readonly index: number
  readonly count: number
  readonly bytes: Uint8Array
}

export type LoggedCommand = MigrationTransition | LoggedReplay | Part

const TYPES = ['transition', 'replay', 'part'] as const
const PHASES = ['following', 'switched', 'finished'] as const
const PART_HEADER_BYTES = 18

/**
 * Encodes a migration command, splitting it into Raft log entries of at most `maxBytes` each.
 * Propose the entries in order. The command takes effect when the last entry is applied, without a
 * permission check.
 *
 * Applying an entry returns either a failure or a transaction result, whose `succeeded` field is
 * false if a precondition was not met. Throws a RangeError if `maxBytes` is less than 19.
 */
export function encodeMigrationCommand(
  command: MigrationTransition | MigrationReplay,
  maxBytes: number,
): readonly Uint8Array[] {
  const partBytes = maxBytes - PART_HEADER_BYTES
  if (!(partBytes >= 1))
    throw new RangeError(`maxBytes must exceed ${PART_HEADER_BYTES}: ${maxBytes}`)
  const whole = encode(
    command.type === 'replay'
      ? { ...command, revisions: command.revisions.map(encodeRevision) }
      : command,
  )
  if (whole.length <= maxBytes) return [whole]
  const checksum = crc32c(whole)
  const count = Math.ceil(whole.length / partBytes)
  return Array.from({ length: count }, (_, index) => {
    const bytes = whole.subarray(index * partBytes, (index + 1) * partBytes)
    return encode({ type: 'part', checksum, index, count, bytes })
  })
}

/**
 * Encodes a command that marks the cluster as the target of a migration, or that deletes its entire
 * migration state. That state is stored in member records, so the commands for members suffice.
 */
export function encodeFollowCommand(following: boolean): Uint8Array {
  return following
    ? encodeRecordCommand('following', PRESENT)
    : encodeCommand({ type: 'forget-members', request: { ids: Object.values(MIGRATION_RECORDS) } })
}

/** Throws a CodecError unless the input is exactly one migration command. */
export function decodeMigrationCommand(bytes: Uint8Array): LoggedCommand {
  const reader = new Reader(bytes)
  if (reader.u8() !== MIGRATION) throw new CodecError('not a migration command')
  const command = read(reader)
  reader.end()
  return command
}

function encodeRevision(success: readonly OperationInit[]): Uint8Array {
  return ownCommand(encodeCommand({ type: 'txn', request: { compare: [], success, failure: [] } }))
}

function encode(command: LoggedCommand): Uint8Array {
  const writer = new Writer(128)
  writer.u8(MIGRATION)
  writer.u8(TYPES.indexOf(command.type))
  switch (command.type) {
    case 'transition':
      writer.u8(PHASES.indexOf(command.phase))
      writer.u64(command.epoch)
      writer.u64(command.revision)
      writer.string(command.source)
      writeStrings(writer, command.sourceUrls)
      break
    case 'replay':
      writer.u32(command.granted.length)
      for (const lease of command.granted) writeLeaseGrant(writer, lease)
      writer.u64(command.after)
      writer.u32(command.revisions.length)
      for (const revision of command.revisions) writer.bytes(revision)
      writer.u32(command.ended.length)
      for (const id of command.ended) writeLease(writer, id)
      break
    case 'part':
      writer.u32(command.checksum)
      writer.u32(command.index)
      writer.u32(command.count)
      writer.bytes(command.bytes)
      break
  }
  return writer.finish()
}

function read(reader: Reader): LoggedCommand {
  const type = pick(TYPES, reader.u8())
  switch (type) {
    case 'transition':
      return {
        type,
        phase: pick(PHASES, reader.u8()),
        epoch: reader.u64(),
        revision: reader.u64(),
        source: reader.string(),
        sourceUrls: readStrings(reader),
      }
    case 'replay':
      return {
        type,
        granted: list(reader, () => readLeaseGrant(reader)),
        after: reader.u64(),
        revisions: list(reader, () => reader.bytes()),
        ended: list(reader, () => readLease(reader)),
      }
    case 'part':
      return {
        type,
        checksum: reader.u32(),
        index: reader.u32(),
        count: reader.u32(),
        bytes: reader.bytes(),
      }
  }
}
