import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { Writer } from '../src/codec/bytes.ts'
import { CodecError, decodeMessage, encodeMessage } from '../src/codec/index.ts'
import { encodeMessageParts, MESSAGE_VERSION } from '../src/codec/messages.ts'
import { writeEntry } from '../src/codec/records.ts'
import type { Entry, Message, MessageType, NodeId } from '../src/index.ts'
import { codePoint } from './support/code-point.ts'

const integer = fc.maxSafeNat()
const bytes = fc.uint8Array({ maxLength: 300 })
const id = fc.string({ unit: codePoint, minLength: 1, maxLength: 20 })
const position = fc.record({ term: integer, index: integer })

/** Extends a generator of message fields with an optional `clusterId` field. */
function withOptionalClusterId<Fields extends object>(
  fields: fc.Arbitrary<Fields>,
): fc.Arbitrary<Fields | (Fields & { clusterId: number })> {
  const clusterId = fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER })
  return fc
    .tuple(fields, fc.option(clusterId))
    .map(([rest, known]) => (known === null ? rest : { ...rest, clusterId: known }))
}

/** The codec writes the two halves of an integer separately. */
const runStart = fc.oneof(
  fc.nat(1000),
  fc.constant(2 ** 32 - 2),
  fc.bigInt(0n, 2n ** 52n).map(Number),
)

/** Generates consecutive entries with non-decreasing terms. */
const appended = fc
  .record({
    term: runStart,
    index: runStart,
    steps: fc.array(
      fc.record({
        rise: fc.nat(3),
        type: fc.constantFrom('command', 'no-op', 'membership'),
        data: bytes,
      }),
      { maxLength: 20 },
    ),
  })
  .map(({ term, index, steps }) => {
    let last = { term, index }
    const entries = steps.map(({ rise, type, data }): Entry => {
      last = { term: last.term + rise, index: last.index + 1 }
      return { ...last, type, data }
    })
    return { prevLog: { term, index }, entries, term: last.term }
  })

const membership = fc.uniqueArray(id, { minLength: 1, maxLength: 7 }).chain((ids) => {
  const sorted = ids.toSorted((a, b) => (a < b ? -1 : 1))
  return fc
    .tuple(
      fc.nat(sorted.length),
      fc.subarray(sorted),
      fc.array(fc.string(), { minLength: 7 }),
      fc.uniqueArray(fc.string({ unit: 'binary-ascii', maxLength: 9 }), { maxLength: 3 }),
    )
    .map(([voters, outgoing, addresses, gone]) => ({
      voters: sorted.slice(0, voters),
      outgoing,
      learners: sorted.slice(voters),
      peers: sorted.map((peer, at) => ({ id: peer, address: addresses[at] ?? '' })),
      removed: gone
        .filter((each) => !sorted.includes(each))
        .map((each) => ({ id: each, address: 'gone' })),
    }))
})

type FieldsOf<Type extends MessageType> = Omit<
  Extract<Message, { type: Type }>,
  keyof Head | 'type'
>
interface Head {
  readonly from: NodeId
  readonly to: NodeId
  readonly term: number
}

const fields: { [Type in MessageType]: fc.Arbitrary<FieldsOf<Type> & { term?: number }> } = {
  'pre-vote': withOptionalClusterId(
    fc.record({ lastLog: position, address: fc.string({ maxLength: 80 }) }),
  ),
  'pre-vote-reply': fc.record({ granted: fc.boolean() }),
  'request-vote': withOptionalClusterId(
    fc.record({
      lastLog: position,
      transfer: fc.boolean(),
      address: fc.string({ unit: 'grapheme', maxLength: 80 }),
    }),
  ),
  'request-vote-reply': fc.record({ granted: fc.boolean() }),
  'append-entries': withOptionalClusterId(
    fc
      .tuple(appended, fc.record({ commitIndex: integer, round: integer }))
      .map(([log, rest]) => ({ ...log, ...rest })),
  ),
  'append-entries-reply': fc.record({
    accepted: fc.boolean(),
    index: integer,
    hint: position,
    round: integer,
  }),
  commit: fc.record({ commitIndex: integer }),
  heartbeat: withOptionalClusterId(
    fc.record({ commitIndex: integer, round: integer, address: fc.string() }),
  ),
  'heartbeat-reply': fc.record({ round: integer, promiseMs: integer }),
  'install-snapshot': withOptionalClusterId(
    fc.record({
      meta: fc
        .record({ position, membership })
        .map((meta) => ({ ...meta, membershipIndex: meta.position.index })),
    }),
  ),
  'timeout-now': fc.constant({}),
  'read-index': fc.record({ id: integer }),
  'read-index-reply': fc.record({
    id: integer,
    index: fc.integer({ min: -1, max: Number.MAX_SAFE_INTEGER - 1 }),
  }),
  propose: fc.record({ id: integer, commands: fc.array(bytes, { maxLength: 20 }) }),
  'propose-reply': fc.record({ id: integer, accepted: integer, first: position }),
  removed: fc.record({ index: integer, membership }),
  'other-cluster': fc.record({ clusterId: integer }),
  moved: fc.record({ address: fc.string() }),
}

const head = fc.record({ from: id, to: id, term: integer })
const types = Object.keys(fields) as MessageType[]

function messageOf(type: MessageType): fc.Arbitrary<Message> {
  return fc
    .tuple(head, fields[type])
    .map(([first, rest]) => ({ type, ...first, ...rest }) as Message)
}

const anyMessage = fc.constantFrom(...types).chain(messageOf)
const ENDS = { from: 'a', to: 'b' }

/** Decodes the input, or returns null on a CodecError. Any other error fails the test. */
function tryDecode(input: Uint8Array): Message | null {
  try {
    return decodeMessage(input, ENDS)
  } catch (error) {
    if (!(error instanceof CodecError)) throw error
    return null
  }
}

describe('message round trip', () => {
  test.each(types)('preserves a %s message', (type) => {
    fc.assert(
      fc.property(messageOf(type), (message) => {
        expect(decodeMessage(encodeMessage(message), message)).toEqual(message)
      }),
    )
  })

  test.each<[MessageType, object]>([
    ['heartbeat', { pendingClusterId: 7 }],
    ['heartbeat', { initialVoters: ['a', 'b'] }],
    ['heartbeat', { expectsData: true }],
    ['append-entries', { pendingClusterId: 7, initialVoters: ['a', 'b'], expectsData: true }],
    ['heartbeat-reply', { priority: 0, standby: true }],
    ['append-entries-reply', { priority: 9, standby: true }],
  ])('preserves the optional fields of a %s message: %j', (type, optional) => {
    const message = { ...fc.sample(messageOf(type), 1)[0]!, ...optional }
    expect(decodeMessage(encodeMessage(message), message)).toEqual(message)
  })

  test('reserving header space does not change the encoded message', () => {
    fc.assert(
      fc.property(anyMessage, fc.nat(40), (message, reserveBytes) => {
        const encoded = encodeMessage(message, { reserveBytes })
        expect(encoded.subarray(reserveBytes)).toEqual(encodeMessage(message))
      }),
    )
  })

  test('encodeMessageParts produces the same bytes as encodeMessage, without copying large commands', () => {
    const large = new Uint8Array(8_192).fill(7)
    const enlarged = (data: Uint8Array): Uint8Array => (data.length % 2 === 0 ? large : data)
    fc.assert(
      fc.property(anyMessage, fc.nat(40), (small, reserveBytes) => {
        const entries = ('entries' in small ? small.entries : []).map((entry) => ({
          ...entry,
          data: enlarged(entry.data),
        }))
        const commands = ('commands' in small ? small.commands : []).map(enlarged)
        const message = { ...small, entries, commands }
        const parts = encodeMessageParts(message, { reserveBytes })
        expect(parts.join()).toBe(encodeMessage(message, { reserveBytes }).join())
        const shared = (all: readonly Uint8Array[]) => all.filter((each) => each === large).length
        expect(shared(parts)).toBe(shared([...commands, ...entries.map(({ data }) => data)]))
      }),
      { numRuns: 300 },
    )
  })

  test('decodes from any offset in a larger buffer', () => {
    fc.assert(
      fc.property(anyMessage, fc.nat(9), (message, at) => {
        const encoded = encodeMessage(message)
        const buffer = new Uint8Array(encoded.length + at + 5).fill(0xff)
        buffer.set(encoded, at)
        const view = buffer.subarray(at, at + encoded.length)
        expect(decodeMessage(view, message)).toEqual(message)
      }),
    )
  })
})

describe('decoding invalid input', () => {
  test('throws a CodecError for input truncated at any offset', () => {
    fc.assert(
      fc.property(anyMessage, (message) => {
        const encoded = encodeMessage(message)
        for (let length = 0; length < encoded.length; length++)
          expect(tryDecode(encoded.subarray(0, length))).toBeNull()
      }),
      { numRuns: 30 },
    )
  })

  test('throws a CodecError for trailing bytes', () => {
    fc.assert(
      fc.property(anyMessage, (message) => {
        const encoded = encodeMessage(message)
        const longer = new Uint8Array(encoded.length + 1)
        longer.set(encoded)
        expect(tryDecode(longer)).toBeNull()
      }),
    )
  })

  test('returns a valid message or throws a CodecError for corrupted input', () => {
    const flips = fc.array(fc.tuple(fc.nat(), fc.integer({ min: 1, max: 255 })), {
      minLength: 1,
      maxLength: 8,
    })
    fc.assert(
      fc.property(anyMessage, flips, (message, places) => {
        const altered = encodeMessage(message)
        for (const [place, flip] of places) {
          const at = place % altered.length
          altered[at] = (altered[at] ?? 0) ^ flip
        }
        const decoded = tryDecode(altered)
        if (decoded !== null && altered[0] === MESSAGE_VERSION)
          expect(encodeMessage(decoded)).toEqual(altered)
      }),
      { numRuns: 3_000 },
    )
  })

  test('returns a valid message or throws a CodecError for random input', () => {
    const random = fc.tuple(fc.nat(20), fc.uint8Array({ maxLength: 200 }))
    fc.assert(
      fc.property(random, ([type, rest]) => {
        const decoded = tryDecode(new Uint8Array([1, type, ...rest]))
        if (decoded !== null) expect(tryDecode(encodeMessage(decoded))).toEqual(decoded)
      }),
      { numRuns: 3_000 },
    )
  })

  test('rejects an oversized entry count before allocating', () => {
    const claim = encodeMessage(append([]))
    new DataView(claim.buffer).setUint32(claim.length - 15, 0xff_ff_ff_ff, true)
    expect(() => decodeMessage(claim, ENDS)).toThrow(CodecError)
  })

  test('rejects an invalid version or message type', () => {
    const encoded = encodeMessage({ type: 'timeout-now', ...ENDS, term: 1 })
    expect(() => decodeMessage(encoded.with(0, 0), ENDS)).toThrow(CodecError)
    expect(() => decodeMessage(encoded.with(1, 200), ENDS)).toThrow(CodecError)
  })

  test.each([1, 11])('rejects version %i, and says to upgrade to 2.0 first', (version) => {
    const encoded = encodeMessage({ type: 'timeout-now', ...ENDS, term: 1 }).with(0, version)
    expect(() => decodeMessage(encoded, ENDS)).toThrow(CodecError)
    expect(() => decodeMessage(encoded, ENDS)).toThrow('upgrade all members to 2.0 first')
  })

  test('rejects integers above 2^53 - 1', () => {
    const encoded = encodeMessage({ type: 'timeout-now', ...ENDS, term: Number.MAX_SAFE_INTEGER })
    expect(tryDecode(encoded.with(encoded.length - 2, 0x20))).toBeNull()
  })
})

describe('a message from a newer version', () => {
  const added = fc.uint8Array({ maxLength: 30 })
  const later = (message: Message, more: Uint8Array): Uint8Array => {
    const bytes = new Uint8Array([...encodeMessage(message), ...more])
    bytes[0] = MESSAGE_VERSION + 1
    return bytes
  }

  test('unknown fields are ignored when decoding', () => {
    fc.assert(
      fc.property(anyMessage, added, (message, more) => {
        expect(decodeMessage(later(message, more), message)).toEqual(message)
      }),
    )
  })

  test('an unknown message type decodes to null', () => {
    fc.assert(
      fc.property(anyMessage, fc.integer({ min: 100, max: 255 }), added, (message, type, more) => {
        expect(decodeMessage(later(message, more).with(1, type), message)).toBeNull()
      }),
    )
  })

  test('decoding throws if known fields are truncated', () => {
    fc.assert(
      fc.property(anyMessage, (message) => {
        const bytes = later(message, new Uint8Array())
        for (let length = 0; length < bytes.length; length++)
          expect(() => decodeMessage(bytes.subarray(0, length), message)).toThrow(CodecError)
      }),
      { numRuns: 30 },
    )
  })
})

test.each([undefined, {}, { from: 'a' }, { to: 'b' }, { from: null, to: 'b' }])(
  'the IDs can be added afterwards if the second argument of decodeMessage is %j',
  (ends) => {
    const encoded = encodeMessage(append([]))
    expect({ ...decodeMessage(encoded, ends as never), ...ENDS }).toEqual(append([]))
  },
)

describe('entries', () => {
  const first = entry(5, 2)

  test('entry data is decoded without copying', () => {
    const encoded = encodeMessage(append([first]))
    const decoded = decodeMessage(encoded, ENDS)
    if (decoded?.type !== 'append-entries') throw new Error('another message')
    expect(decoded.entries[0]?.data.buffer).toBe(encoded.buffer)
  })

  test('entries have the same layout on the wire and in storage', () => {
    fc.assert(
      fc.property(messageOf('append-entries'), (message) => {
        if (message.type !== 'append-entries') throw new Error('another message')
        const writer = new Writer()
        for (const each of message.entries) writeEntry(writer, each)
        const encoded = encodeMessage(message)
        const end = encoded.length - 11
        expect(encoded.subarray(end - writer.length, end)).toEqual(writer.finish())
      }),
    )
  })

  test.each([
    ['start directly after prevLog', [entry(6, 2)]],
    ['have consecutive indexes', [first, entry(7, 2)]],
    ['have non-decreasing terms', [first, entry(6, 3), entry(7, 2)]],
    ['cannot have a higher term than the sender', [first, entry(6, 10)]],
  ])('%s', (_rule, entries) => {
    const large = entries.map((each) => ({ ...each, data: new Uint8Array(8_192) }))
    expect(() => encodeMessage(append(entries))).toThrow(RangeError)
    expect(() => encodeMessageParts(append(large))).toThrow(RangeError)
    expect(() => decodeMessage(forged(entries), ENDS)).toThrow(CodecError)
  })
})

function entry(index: number, term: number): Entry {
  return { index, term, type: 'command', data: new Uint8Array([1, 2, 3]) }
}

function append(entries: readonly Entry[]): Message {
  const prevLog = { term: 2, index: 4 }
  return { type: 'append-entries', ...ENDS, term: 9, prevLog, entries, commitIndex: 0, round: 0 }
}

/**
 * Builds an invalid message by encoding valid entries, then overwriting their indexes and terms.
 */
function forged(entries: readonly Entry[]): Uint8Array {
  const encoded = encodeMessage(append(entries.map((_, at) => entry(5 + at, 2))))
  const view = new DataView(encoded.buffer)
  entries.forEach(({ index, term }, at) => {
    const place = encoded.length - 11 - (entries.length - at) * (21 + 3)
    view.setBigUint64(place, BigInt(index), true)
    view.setBigUint64(place + 8, BigInt(term), true)
  })
  return encoded
}
