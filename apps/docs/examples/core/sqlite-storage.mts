import * as raft from '@coracle/raft-core'
import { decodeEntry, encodeEntry } from '@coracle/raft-core/codec'
import { openRecords, type Records, verify } from './sqlite-records.mts'

interface State {
  hardState: raft.HardState
  owner: raft.Owner | null
  outline: raft.LogOutline
}

const toJson = (value: object) => Buffer.from(JSON.stringify(value))
const fromJson = (data: Uint8Array) => JSON.parse(Buffer.from(data).toString())

function readState(db: Records): State {
  const row = db.get('state', 0)
  const { hardState, owner, log, indexes } = fromJson(verify(row))
  const memberships = indexes.map((index: number) => readEntry(db, index))
  const outline = new raft.LogOutline({ ...log, memberships })
  return { hardState, owner, outline }
}

function writeState(db: Records, { hardState, owner, outline }: State) {
  const { memberships, ...log } = outline.stored()
  const indexes = memberships.map((entry) => entry.index)
  db.put('state', 0, toJson({ hardState, owner, log, indexes }))
}

function readEntry(db: Records, index: number) {
  return decodeEntry(verify(db.get('entry', index)))
}

function readHeader(db: Records) {
  const row = db.get('snapshot', 0)
  return row === undefined ? null : fromJson(verify(row))
}

function sizeOf(chunks: Uint8Array[]) {
  return chunks.reduce((bytes, chunk) => bytes + chunk.length, 0)
}

export function sqliteStorage(path: string): raft.Storage & raft.Closable {
  const lifecycle = new raft.StorageLifecycle<Records>({
    release: async (db) => db.close(),
    mayRetryLoad: false,
  })
  let unfinished: Uint8Array[] = []
  return {
    async load() {
      const db = await lifecycle.load(async () => openRecords(path))
      if (db.get('state', 0) === undefined)
        writeState(db, {
          hardState: raft.INITIAL_HARD_STATE,
          owner: null,
          outline: new raft.LogOutline(),
        })
      const { hardState, owner, outline } = readState(db)
      const snapshot = readHeader(db)?.meta ?? null
      return { hardState, owner, snapshot, ...outline.stored() }
    },

    async append(batch) {
      const db = lifecycle.opened
      const state = readState(db)
      state.outline.checkBatch(batch)
      state.outline.append(batch)
      if (batch.hardState) state.hardState = batch.hardState
      if (batch.owner) state.owner = batch.owner
      db.transaction(() => {
        if (batch.reset) db.remove('entry')
        if (batch.entries[0]) db.remove('entry', batch.entries[0].index)
        for (const entry of batch.entries)
          db.put('entry', entry.index, encodeEntry(entry))
        writeState(db, state)
      })
    },

    async entries(from, to, { maxBytes }) {
      const db = lifecycle.opened
      readState(db).outline.checkRange(from, to)
      const entries: raft.Entry[] = []
      for (let index = from, bytes = 0; index < to; index++) {
        const entry = readEntry(db, index)
        bytes += entry.data.length
        if (bytes > maxBytes && entries.length > 0) break
        entries.push(entry)
      }
      return entries
    },

    async compact(position) {
      const db = lifecycle.opened
      const state = readState(db)
      state.outline.checkCompaction(position)
      state.outline.compact(position)
      db.transaction(() => {
        db.remove('entry', 0, position.index)
        writeState(db, state)
      })
    },

    async writeSnapshot(meta, chunks, { after = 0 } = {}) {
      if (after === 0) unfinished = []
      if (after !== sizeOf(unfinished))
        throw new RangeError(`cannot resume after ${after} bytes`)
      for await (const chunk of chunks)
        if (chunk.length > 0) unfinished.push(chunk)
      const db = lifecycle.opened
      const bytes = sizeOf(unfinished)
      db.transaction(() => {
        db.remove('chunk')
        unfinished.forEach((chunk, id) => db.put('chunk', id, chunk))
        db.put('snapshot', 0, toJson({ meta, bytes, count: unfinished.length }))
      })
      unfinished = []
    },

    async dropUnfinished() {
      unfinished = []
    },

    async readSnapshot() {
      const db = lifecycle.opened
      const header = readHeader(db)
      if (header === null) return null
      const { meta, bytes, count } = header
      // Read all rows now, because the next snapshot deletes them.
      const rows = Array.from({ length: count }, (_, id) => db.get('chunk', id))
      async function* chunks() {
        for (const row of rows) yield verify(row)
      }
      return { meta, bytes, chunks: chunks() }
    },

    close: () => lifecycle.close(),
    [Symbol.asyncDispose]: () => lifecycle.close(),
  }
}
