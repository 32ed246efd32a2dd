/**
 * The records in a file of changes. Each is the length of its data in four bytes, a byte for its type, two times
 * as doubles, and the data; all big-endian. This is a stored format.
 */
import { setImmediate } from 'node:timers/promises'
import { codecOf, fromBigInt } from '@coracle/etcd-protocol'
import type { Event, ReplayRequest } from '@coracle/etcd-protocol/wire'
import type { AuthState } from '@coracle/kv-state-machine'
import type { Batch } from '../follow/copy.ts'

/** In milliseconds since 1970. */
export interface Times {
  /** What the record says has happened between these two. They differ if the runner was behind. */
  readonly since: number
  readonly time: number
}

/** What a watch does not tell, and a batch has no place for. */
export interface Note {
  readonly auth?: AuthState
  /** The ids of all leases, in decimal. Others have ended. */
  readonly leases?: readonly string[]
}

export interface ChangeRecord extends Times, Note, Omit<ReplayRequest, 'fragment'> {}

const BATCH = 1
const NOTE = 2
const HEAD_BYTES = 21
/** The message with which a live move sends the same batch. */
const REPLAY = codecOf('coracle.ReplayRequest')
const EVENTS_PER_TURN = 4_000
const BYTE_FIELDS = ['key', 'rangeEnd']

export async function encodeBatch(
  { granted = [], revisions = [], ended = [] }: Batch,
  times: Times,
): Promise<Uint8Array> {
  const leases = {
    granted: granted.map(({ id, ttl }) => ({ ID: fromBigInt(id), TTL: ttl })),
    ended: ended.map((id) => ({ ID: fromBigInt(id) })),
  }
  const parts = granted.length + ended.length > 0 ? [REPLAY.encode(leases)] : []
  const events = ([] as Event[]).concat(...revisions.map((revision) => revision.events))
  // One deletion may have a million events. In protobuf, messages in a row are read as one.
  for (let at = 0; at < events.length; at += EVENTS_PER_TURN) {
    if (at > 0) await setImmediate()
    parts.push(REPLAY.encode({ events: events.slice(at, at + EVENTS_PER_TURN) }))
  }
  return toRecord(BATCH, times, parts)
}

export function encodeNote(note: Note, times: Times): Uint8Array {
  const text = JSON.stringify(note, function (this: Record<string, Uint8Array>, field, value) {
    // `value` has already been through the `toJSON` of a Buffer.
    return BYTE_FIELDS.includes(field) ? Buffer.from(this[field] ?? []).toString('base64') : value
  })
  return toRecord(NOTE, times, [Buffer.from(text)])
}

/** Throws if the bytes are not records. */
export function* decodeRecords(body: Buffer): Generator<ChangeRecord> {
  for (let at = 0; at < body.length;) {
    const end = at + HEAD_BYTES + body.readUInt32BE(at)
    const type = body.readUInt8(at + 4)
    if (end > body.length || (type !== BATCH && type !== NOTE))
      throw new RangeError(`the record at byte ${at} is invalid`)
    const [since, time] = [body.readDoubleBE(at + 5), body.readDoubleBE(at + 13)]
    const data = body.subarray(at + HEAD_BYTES, end)
    if (type === BATCH) {
      const { granted, events, ended } = REPLAY.decode(data)
      yield { since, time, granted, events, ended }
    } else yield { ...decodeNote(data), since, time, granted: [], events: [], ended: [] }
    at = end
  }
}

function decodeNote(data: Buffer): Note {
  return JSON.parse(data.toString(), (field, value: string) =>
    BYTE_FIELDS.includes(field) ? new Uint8Array(Buffer.from(value, 'base64')) : value,
  ) as Note
}

function toRecord(type: number, { since, time }: Times, data: readonly Uint8Array[]): Uint8Array {
  const record = Buffer.concat([Buffer.allocUnsafe(HEAD_BYTES), ...data])
  record.writeUInt32BE(record.length - HEAD_BYTES, 0)
  record.writeUInt8(type, 4)
  record.writeDoubleBE(since, 5)
  record.writeDoubleBE(time, 13)
  return record
}
