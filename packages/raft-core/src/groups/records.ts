/**
 * The wire format of a shared transport. Many records travel in the `groups` field of one message. A
 * record is a kind, a group name and a length-prefixed body. Unknown kinds are skipped.
 */
import { checkString } from '../checks.ts'
import { Reader, Writer } from '../codec/bytes.ts'
import { writeMessage } from '../codec/messages.ts'
import type { InstallSnapshot, Message, Propose } from '../messages.ts'
import { bootstrapMembership, type NodeId, ORIGIN } from '../types.ts'

export const Kind = {
  /** The body is a Raft message. */
  message: 0,
  /** The sender runs the group, and asks for `present` or `absent`. */
  hello: 1,
  present: 2,
  absent: 3,
  /** The body is the number of bulk bytes that the sender has sent. It asks for an `echo`. */
  mark: 4,
  echo: 5,
} as const
export type Kind = (typeof Kind)[keyof typeof Kind]

export interface GroupRecord {
  readonly kind: number
  readonly group: string
  readonly body: Uint8Array
}

const MAX_NAME_BYTES = 255
/** An upper bound on the headers of a record and its envelope, without the group name. */
export const OVERHEAD_BYTES = 64
/** A larger buffer is not reused, so that one large message does not occupy memory permanently. */
const MAX_REUSED_BYTES = 1 << 20

/**
 * Throws unless the name has 1 to 255 bytes of UTF-8. Returns that size.
 *
 * @internal
 */
export function checkGroupName(name: string): number {
  checkString('the name of a group', name)
  if (/\p{Surrogate}/u.test(name))
    throw new RangeError('the name of a group contains a lone surrogate')
  const { length } = new TextEncoder().encode(name)
  if (length >= 1 && length <= MAX_NAME_BYTES) return length
  throw new RangeError(`the name of a group must have 1 to ${MAX_NAME_BYTES} bytes, not ${length}`)
}

let scratch = new Writer()

/** The result is valid until the next call. Throws a RangeError if the message is invalid. */
export function encodeRecord(kind: Kind, group: string, body?: Message | number): Uint8Array {
  if (scratch.length > MAX_REUSED_BYTES) scratch = new Writer()
  scratch.reset()
  scratch.u8(kind)
  scratch.shortString(group)
  scratch.u32(0)
  const start = scratch.length
  if (typeof body === 'number') scratch.u64(body)
  else if (body !== undefined) writeMessage(scratch, body)
  scratch.patchU32(start - 4, scratch.length - start)
  return scratch.finish()
}

/** Throws a CodecError on invalid input. */
export function decodeRecords(bytes: Uint8Array): readonly GroupRecord[] {
  const reader = new Reader(bytes)
  const records: GroupRecord[] = []
  while (reader.remaining > 0)
    records.push({ kind: reader.u8(), group: reader.shortString(), body: reader.bytes() })
  return records
}

/**
 * Wraps records in an empty batch of proposals, on which a node without groups does not act. An urgent
 * batch uses the transport's control connection, and any other its bulk connection.
 */
export function envelope(from: NodeId, to: NodeId, groups: Uint8Array, isBulk: boolean): Propose {
  const message = { type: 'propose', from, to, term: 0, id: 0, commands: [], groups } as const
  return isBulk ? message : { ...message, urgent: true }
}

/** Wraps a group's snapshot offer in the offer of an empty log, which no node accepts. */
export function snapshotEnvelope(group: string, offer: InstallSnapshot): InstallSnapshot {
  const meta = { position: ORIGIN, membership: bootstrapMembership([]), membershipIndex: 0 }
  const groups = encodeRecord(Kind.message, group, offer).slice()
  const { type, from, to, incremental } = offer
  return { type, from, to, term: 0, meta, groups, ...(incremental && { incremental }) }
}
