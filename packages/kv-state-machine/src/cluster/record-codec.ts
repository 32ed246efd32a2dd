/**
 * Encodes cluster records as dummy members with reserved ids, in commands, snapshots and hashes.
 * Older releases would reject a new type of record, but they store and pass on unknown members.
 *
 * The ids cannot collide with the server's member ids, which are hexadecimal.
 */
import { encodeCommand } from '../commands/command-codec.ts'
import type { MemberAttributes } from '../commands/types.ts'
import {
  type ClusterRecords,
  type MigrationPhase,
  NO_RECORDS,
  PRESENT,
  type RevisionTimestamp,
} from './records.ts'

/** The member ids under which the migration records are encoded. */
export const MIGRATION_RECORDS = {
  following: 'following',
  state: 'migration',
  parts: 'migration parts',
} as const

export const FROM_ETCD: MemberAttributes = { id: 'from etcd', name: '', clientUrls: [] }

export const COMPACTION_NOTE_ID = 'compaction note'

export type RecordName = keyof ClusterRecords
type Values = { [Name in RecordName]: NonNullable<ClusterRecords[Name]> }
type Fields = Omit<MemberAttributes, 'id'>

interface Codec<Value> {
  readonly id: string
  encode(value: Value): Fields
  /** Must not throw, because it runs while a committed command is applied. */
  decode(fields: Fields): Value
}

const FLAG = { encode: (): Fields => ({ name: '', clientUrls: [] }), decode: () => PRESENT }
const TIMESTAMP: Omit<Codec<RevisionTimestamp>, 'id'> = {
  encode: ({ revision, at }) => ({ name: JSON.stringify({ revision, at }), clientUrls: [] }),
  decode: ({ name }) => parseTimestamp(name),
}

const CODECS: { readonly [Name in RecordName]: Codec<Values[Name]> } = {
  migration: {
    id: MIGRATION_RECORDS.state,
    encode: ({ phase, epoch, revision, copiedRenewal, source, sourceUrls }) => ({
      name: phase,
      clientUrls: [epoch, revision, copiedRenewal, source, ...sourceUrls].map(String),
    }),
    decode: ({ name, clientUrls: [epoch, revision, copiedRenewal, source, ...sourceUrls] }) => ({
      phase: name as MigrationPhase,
      epoch: Number(epoch),
      revision: Number(revision),
      copiedRenewal: Number(copiedRenewal),
      source: source ?? '',
      sourceUrls,
    }),
  },
  following: { id: MIGRATION_RECORDS.following, ...FLAG },
  migrationParts: {
    id: MIGRATION_RECORDS.parts,
    encode: ({ checksum, count, chunks }) => ({ name: `${checksum} ${count}`, clientUrls: chunks }),
    decode({ name, clientUrls: chunks }) {
      const [checksum, count] = name.split(' ')
      return { checksum: Number(checksum), count: Number(count), chunks }
    },
  },
  fromEtcd: { id: FROM_ETCD.id, ...FLAG },
  revisionTimestamp: { id: COMPACTION_NOTE_ID, ...TIMESTAMP },
  lastWrite: { id: 'last write', ...TIMESTAMP },
  checkedTerm: {
    id: 'checked term',
    encode: ({ term }) => ({ name: String(term), clientUrls: [] }),
    decode: ({ name }) => ({ term: Number(name) }),
  },
}

const NAMES = Object.keys(NO_RECORDS) as readonly RecordName[]
const NAMES_BY_ID: ReadonlyMap<string, RecordName> = new Map(
  NAMES.map((name) => [CODECS[name].id, name]),
)

/** Returns the name of the record that is encoded under a member id, or null for a real member. */
export function recordNameOf(id: string): RecordName | null {
  return NAMES_BY_ID.get(id) ?? null
}

export function encodeRecord<Name extends RecordName>(
  name: Name,
  value: Values[Name],
): MemberAttributes {
  const codec = CODECS[name]
  return value.verbatim ?? { id: codec.id, ...codec.encode(value) }
}

/** Encodes the records that are present. */
export function encodeRecords(records: ClusterRecords): MemberAttributes[] {
  return NAMES.flatMap((name) => {
    const value = records[name]
    return value === null ? [] : [encodeRecord(name, value)]
  })
}

/** Decodes a record without loss: {@link encodeRecord} returns the same attributes. */
export function decodeRecord<Name extends RecordName>(
  name: Name,
  member: MemberAttributes,
): Values[Name] {
  const codec = CODECS[name]
  const value = codec.decode(member)
  return isSame(codec.encode(value), member) ? value : { ...value, verbatim: member }
}

/** Reads a record through the public interface of a state machine. */
export function readRecord<Name extends RecordName>(
  state: { member(id: string): MemberAttributes | null },
  name: Name,
): Values[Name] | null {
  const codec = CODECS[name]
  const member = state.member(codec.id)
  return member === null ? null : codec.decode(member)
}

/** Encodes a command that sets a record. */
export function encodeRecordCommand<Name extends RecordName>(
  name: Name,
  value: Values[Name],
): Uint8Array {
  return encodeCommand({ type: 'publish-member', request: encodeRecord(name, value) })
}

function parseTimestamp(json: string): RevisionTimestamp {
  try {
    const { revision, at } = JSON.parse(json) as Record<string, unknown>
    return { revision: Number(revision), at: Number(at) }
  } catch {
    // Revision 0 permits no compaction, and the next leader replaces a timestamp this old.
    return { revision: 0, at: 0 }
  }
}

function isSame(a: Fields, b: Fields): boolean {
  return (
    a.name === b.name &&
    a.clientUrls.length === b.clientUrls.length &&
    a.clientUrls.every((field, at) => field === b.clientUrls[at])
  )
}
