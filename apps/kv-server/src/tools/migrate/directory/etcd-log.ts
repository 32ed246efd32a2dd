/**
 * Minimal reader for etcd's WAL and Raft snapshots, used to detect data missing from its database.
 */
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Fields } from './protobuf.ts'

export type Entry = { readonly index: number } & (
  | {
      /**
       * `put` is an unconditional put. `write` is any other request that may modify the database.
       */
      readonly type: 'put' | 'write' | 'v2-write' | 'other'
    }
  | { readonly type: 'membership'; readonly members: readonly bigint[] }
)

export interface RaftSnapshot {
  readonly index: number
  readonly members: readonly bigint[]
  readonly hasV2Keys: boolean
}

/** Protobuf field numbers from etcd's walpb, snappb, raftpb and etcdserverpb packages. */
const RECORD = { type: 1, data: 3 }
const ENTRY = { type: 1, index: 3, data: 4 }
const CONF_CHANGE = { nodeId: 3 }
const REQUEST = { header: 100, put: 4 }
const V2_REQUEST = { method: 2, path: 3 }
const SNAP_FILE = { data: 2 }
const SNAPSHOT = { data: 1, metadata: 2 }
const METADATA = { confState: 1, index: 2 }
const CONF_STATE = { voters: 1, learners: 2 }
/** PutRequest field numbers for lease, ignore_value and ignore_lease. */
const PUT_CONDITIONS = [3, 5, 6]
/** Field numbers of the requests that modify keys, leases, authentication, users or roles. */
const WRITES = [4, 5, 6, 8, 9, 1000, 1011, 1100, 1101, 1103, 1104, 1105, 1200, 1201, 1203, 1204]
/** WAL record type for a Raft log entry. */
const ENTRY_RECORD = 2
/** Prefix of user keys in the v2 store. */
const V2_KEYS = '/1/'

/** Reads the WAL entries after the given Raft index. */
export async function entriesAfter(index: number, directory: string): Promise<readonly Entry[]> {
  const names = await namesIn(directory, '.wal')
  // A WAL file name ends with the index of its first entry.
  const start = names.findLastIndex((name) => parseInt(name.slice(17, 33), 16) <= index + 1)
  const entries: Entry[] = []
  for (const name of names.slice(Math.max(start, 0)))
    for (const entry of entriesIn(await readFile(join(directory, name)))) {
      // If a Raft index appears again, the new entry overwrites the log from that index onwards.
      while ((entries.at(-1)?.index ?? -1) >= entry.index) entries.pop()
      if (entry.index > index) entries.push(entry)
    }
  return entries
}

/**
 * Detects a clean shutdown. etcd preallocates the next WAL file while running and deletes it on a
 * graceful exit.
 */
export async function isLogClosed(directory: string): Promise<boolean> {
  return (await namesIn(directory, '.tmp')).length === 0
}

/** Returns the latest Raft snapshot, or null if there is none. */
export async function lastSnapshot(directory: string): Promise<RaftSnapshot | null> {
  const name = (await namesIn(directory, '.snap')).at(-1)
  if (name === undefined) return null
  const snapshot = new Fields(await readFile(join(directory, name))).message(SNAP_FILE.data)
  const metadata = snapshot.message(SNAPSHOT.metadata)
  const members = metadata.message(METADATA.confState)
  return {
    index: metadata.number(METADATA.index),
    members: Object.values(CONF_STATE).flatMap((field) => members.integers(field)),
    hasV2Keys: snapshot.text(SNAPSHOT.data).includes(`"Path":"${V2_KEYS}`),
  }
}

async function namesIn(directory: string, extension: string): Promise<readonly string[]> {
  return (await readdir(directory)).filter((name) => name.endsWith(extension)).sort()
}

/**
 * Parses the entries in a WAL file. Each record starts with an 8-byte length field, whose most
 * significant byte encodes the padding. The file is preallocated, so a zero length marks the end.
 */
function* entriesIn(file: Uint8Array): Generator<Entry> {
  const view = new DataView(file.buffer, file.byteOffset, file.length)
  for (let at = 0; at + 8 <= file.length;) {
    const length = view.getUint32(at, true) + (view.getUint32(at + 4, true) & 0xff_ffff) * 2 ** 32
    const last = view.getUint8(at + 7)
    const start = at + 8
    if (length === 0 || start + length > file.length) return
    at = start + length + (last & 0x80 ? last & 0x07 : 0)
    const record = new Fields(file.subarray(start, start + length))
    if (record.number(RECORD.type) === ENTRY_RECORD) yield decodeEntry(record.message(RECORD.data))
  }
}

function decodeEntry(entry: Fields): Entry {
  const index = entry.number(ENTRY.index)
  const data = entry.message(ENTRY.data)
  return entry.number(ENTRY.type) === 0
    ? { index, type: classifyRequest(data) }
    : { index, type: 'membership', members: data.integers(CONF_CHANGE.nodeId) }
}

function classifyRequest(request: Fields): Exclude<Entry['type'], 'membership'> {
  if (!request.has(REQUEST.header)) {
    const isWrite = ['PUT', 'POST'].includes(request.text(V2_REQUEST.method))
    return isWrite && request.text(V2_REQUEST.path).startsWith(V2_KEYS) ? 'v2-write' : 'other'
  }
  const put = request.message(REQUEST.put)
  if (request.has(REQUEST.put) && !PUT_CONDITIONS.some((field) => put.has(field))) return 'put'
  return WRITES.some((field) => request.has(field)) ? 'write' : 'other'
}
