/** Checks that detect an archive whose files are missing or do not match their names. */
import { readFile, rm, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import { BACKUP_KEYS } from '@coracle/etcd-protocol/internal'
import { expect, onTestFinished, test } from 'vitest'
import { type ArchiveFile, formatTimeline } from '../src/archive/names.ts'
import { openArchive } from '../src/archive/open.ts'
import { openBackup } from '../src/index.ts'
import { decodeChanges, readChanges } from '../src/restore/files.ts'
import { Chain } from '../src/run/chain.ts'
import { resolveSettings } from '../src/run/options.ts'
import { findStartPoint } from '../src/run/start-point.ts'
import { StatusKey } from '../src/run/status.ts'
import { fetchStatus, NEVER, newBackedUp, saved } from './support.ts'

/** Creates an archive with one full backup and at least two change files, and stops its agent. */
async function newArchive() {
  const { client, to, agent } = await newBackedUp()
  await saved(client)
  await saved(client)
  await agent.close()
  const archive = await openArchive(to, {})
  onTestFinished(() => archive[Symbol.dispose]())
  const { timeline } = (await fetchStatus(client))!
  const files: ArchiveFile[] = []
  for await (const file of archive.listFiles(timeline!, { signal: NEVER })) files.push(file)
  const changes = files.filter(({ kind }) => kind === 'changes')
  const context = { ...resolveSettings({ to, log() {} }), client, archive }
  const key = new StatusKey(context, { held: { key: 'rival', modRevision: 0 }, token: 1 })
  const full = files.find(({ kind }) => kind === 'full')!
  return { client, to, archive, full, changes, start: () => findStartPoint(context, key, NEVER) }
}

test('a new agent replaces a backup whose full backup is missing', async () => {
  const { to, full, start } = await newArchive()
  await rm(join(to, full.name))
  expect(await start()).toMatchObject({ chain: null, damage: 'the full backup is missing' })
})

test('a new agent replaces a backup that lacks a file which the status reports', async () => {
  const { client, to, changes, start } = await newArchive()
  // The agent may have written a later file without reporting it.
  const reported = (await fetchStatus(client))!.revision
  const last = changes.findLast(({ after, revision }) => after < revision && revision <= reported)!
  for (const { name } of changes) if (name >= last.name) await rm(join(to, name))
  const damage = `the file after revision ${last.after} is missing`
  expect(await start()).toMatchObject({ chain: null, damage })
})

test('an agent does not write to an unreadable archive that it cannot recognise', async () => {
  const { client, to, changes, start } = await newArchive()
  await client.delete(BACKUP_KEYS.status)
  await truncate(join(to, changes.at(-1)!.name), 0)
  await expect(start()).rejects.toThrow('may belong to another cluster')
})

test('chain verification detects a file whose size has changed', async () => {
  const { to, archive, full, changes } = await newArchive()
  const chain = new Chain(archive, { full, changes, isSizeKnown: true })
  await truncate(join(to, full.name), full.bytes - 1)
  await expect(chain.verifyFull(NEVER)).rejects.toThrow(`instead of ${full.bytes}`)
})

test('chain verification detects a file that was lost before the agent started', async () => {
  const { archive, full, changes } = await newArchive()
  const lost = changes.at(-2)!
  const listed = changes.filter((file) => file !== lost)
  const chain = new Chain(archive, { full, changes: listed, isSizeKnown: true })
  await expect(chain.verifyChanges(NEVER)).rejects.toThrow(`${lost.name} is missing`)
})

test('a file in the format of a newer release is rejected', async () => {
  const { to, archive, full } = await newArchive()
  const text = gunzipSync(await readFile(join(to, full.name))).toString('latin1')
  const newer = Buffer.from(text.replace('{"format":1,', '{"format":2,'), 'latin1')
  await writeFile(join(to, full.name), gzipSync(newer))
  await expect(archive.readHeader(full.name, NEVER)).rejects.toThrow('unknown format')
})

test('a change file is rejected if its revisions do not match its name', async () => {
  const { archive, changes } = await newArchive()
  const file = changes.findLast(({ after, revision }) => after < revision)!
  const content = await readChanges(archive, file, { signal: NEVER })
  expect(() => decodeChanges({ ...file, after: file.after - 1 }, content)).toThrow(
    `revision ${file.after + 1} follows ${file.after - 1}`,
  )
  expect(() => decodeChanges({ ...file, revision: file.revision + 1 }, content)).toThrow(
    `it ends at revision ${file.revision}`,
  )
})

test('a full backup is rejected if its revision does not match its name', async () => {
  const { to, archive, full } = await newArchive()
  await using content = await archive.open(full.name, { signal: NEVER })
  const revision = full.revision + 1
  await archive.write({ ...full, after: revision, revision }, content, NEVER)
  await rm(join(to, full.name))
  await expect(openBackup({ from: to })).rejects.toThrow(`it contains revision ${full.revision}`)
})

test('a restore requires a timeline if several timelines contain the revision', async () => {
  const { to: from, archive, full } = await newArchive()
  await using content = await archive.open(full.name, { signal: NEVER })
  const timeline = formatTimeline(full.time + 60_000, '00000000')
  await archive.write({ ...full, timeline }, content, NEVER)
  const { revision } = full
  await expect(openBackup({ from, revision })).rejects.toThrow('several timelines contain')
  await using named = await openBackup({ from, revision, timeline })
  expect(named.moment).toMatchObject({ revision, timeline })
})
