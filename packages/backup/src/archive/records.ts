/**
 * The storage format of records in a change file. Each record has a 4-byte payload length, a 1-byte
 * type, two float64 timestamps and the payload. All numbers are big-endian.
 */
import { codecOf, fromBigInt } from '@coracle/etcd-protocol'
import type { Event, ReplayRequest } from '@coracle/etcd-protocol/wire'
import type { AuthState } from '@coracle/kv-state-machine'
import { nextTurn } from '@coracle/raft-core/internal'
import { type Clock, systemClock } from '../base/clock.ts'
import type { Batch } from '../follow/copy.ts'

/** Record timestamps, in Unix milliseconds. */
export interface Times {
  /**
   * The earliest time at which the change may have been committed. This equals `time` unless the
   * backup was lagging behind the cluster.
   */
  readonly since: number
  readonly time: number
}

/**
 * A record of the current auth state or lease list. Watch events do not include this information.
 */
export interface StateRecord {
  readonly auth?: AuthState
  /** Decimal IDs of all live leases. Unlisted leases have expired or been revoked. */
  readonly leases?: readonly string[]
}

export interface ChangeRecord extends Times, StateRecord, Omit<ReplayRequest, 'fragment'> {}

const BATCH = 1
const STATE = 2
const HEAD_BYTES = 21
/** Changes are stored in the protobuf message that live migration also uses. */
const REPLAY = codecOf('coracle.ReplayRequest')
const EVENTS_PER_CHUNK = 4_000
const BYTE_FIELDS = ['key', 'rangeEnd']

export async function encodeBatch(
  { granted = [], revisions = [], ended = [] }: Batch,
  times: Times,
  clock: Clock = systemClock,
): Promise<Uint8Array> {
  const leases = {
    granted: granted.map(({ id, ttl }) => ({ ID: fromBigInt(id), TTL: ttl })),
    ended: ended.map((id) => ({ ID: fromBigInt(id) })),
  }
  const parts = granted.length + ended.length > 0 ? [REPLAY.encode(leases)] : []
  const events = ([] as Event[]).concat(...revisions.map((revision) => revision.events))
  // A range deletion can produce a million events, so encode them in chunks and yield to the event
  // loop in between. Protobuf decodes the concatenated chunks as a single message.
  for (let at = 0; at < events.length; at += EVENTS_PER_CHUNK) {
    if (at > 0) await nextTurn(clock)
    parts.push(REPLAY.encode({ events: events.slice(at, at + EVENTS_PER_CHUNK) }))
  }
  return toRecord(BATCH, times, parts)
}

export function encodeState(note: StateRecord, times: Times): Uint8Array {
  const text = JSON.stringify(note, function (this: Record<string, Uint8Array>, field, value) {
    // Use `this[field]` to get the raw bytes. `JSON.stringify` has already called `toJSON` on
    // `value`.
    return BYTE_FIELDS.includes(field) ? Buffer.from(this[field] ?? []).toString('base64') : value
  })
  return toRecord(STATE, times, [Buffer.from(text)])
}

/** Decodes the records in a change file. Throws if a record is malformed. */
export function* decodeRecords(body: Buffer): Generator<ChangeRecord> {
  for (let at = 0; at < body.length;) {
    const end = at + HEAD_BYTES + body.readUInt32BE(at)
    const type = body.readUInt8(at + 4)
    if (end > body.length || (type !== BATCH && type !== STATE))
      throw new RangeError(`the record at byte ${at} is invalid`)
    const [since, time] = [body.readDoubleBE(at + 5), body.readDoubleBE(at + 13)]
    const data = body.subarray(at + HEAD_BYTES, end)
    if (type === BATCH) {
      const { granted, events, ended } = REPLAY.decode(data)
      yield { since, time, granted, events, ended }
    } else yield { ...decodeState(data), since, time, granted: [], events: [], ended: [] }
    at = end
  }
}

function decodeState(data: Buffer): StateRecord {
  return JSON.parse(data.toString(), (field, value: string) =>
    BYTE_FIELDS.includes(field) ? new Uint8Array(Buffer.from(value, 'base64')) : value,
  ) as StateRecord
}

function toRecord(type: number, { since, time }: Times, data: readonly Uint8Array[]): Uint8Array {
  const record = Buffer.concat([Buffer.allocUnsafe(HEAD_BYTES), ...data])
  record.writeUInt32BE(record.length - HEAD_BYTES, 0)
  record.writeUInt8(type, 4)
  record.writeDoubleBE(since, 5)
  record.writeDoubleBE(time, 13)
  return record
}
