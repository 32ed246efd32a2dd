import { setMaxListeners } from 'node:events'
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, sep } from 'node:path'
import { type EmbeddedServer, memberId, nodeIdOf, startServer } from '@coracle/etcd-api'
import type { EtcdClient } from '@coracle/etcd-client'
import { BACKUP_KEYS, type BackupStatus, parseBackupStatus } from '@coracle/etcd-protocol/internal'
import {
  type KeyValue,
  type KvContents,
  type KvStateMachine,
  kvStateMachine,
} from '@coracle/kv-state-machine'
import { encodeSnapshot } from '@coracle/kv-state-machine/internal'
import { bootstrapMembership } from '@coracle/raft-core'
import { fileStorage } from '@coracle/storage-file'
import { eventually, until } from '@coracle/tooling-test-support'
import { expect, onTestFinished, vi } from 'vitest'
import type { LogEvent } from '@coracle/raft-core/log'
import { Archive } from '../src/archive/archive.ts'
import {
  BackupError,
  type BackupOptions,
  type MomentOptions,
  openBackup,
  type RunningBackup,
  startBackup,
} from '../src/index.ts'

/** `startServer` derives its member ID from this URL. */
const PEER_URL = 'http://localhost:2380'

export const NEVER: AbortSignal = new AbortController().signal
setMaxListeners(0, NEVER)

export async function newDirectory(): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'coracle-backup-'))
  // A file that was read only in part closes in the background, which delays its deletion on Windows.
  onTestFinished(() => rm(directory, { recursive: true, maxRetries: 10 }))
  return directory
}

export async function newServer(): Promise<EmbeddedServer> {
  const server = await startServer()
  onTestFinished(() => server.close())
  return server
}

/** Starts a cluster restored from an archive. */
export async function newRestored(options: MomentOptions): Promise<EtcdClient> {
  await using state = await openBackup(options)
  return await newServerWith(state.toFirstContents())
}

export async function newServerWith(contents: KvContents): Promise<EtcdClient> {
  const location = await newDirectory()
  const storage = fileStorage({ location })
  await storage.load()
  const [id, position] = [nodeIdOf(memberId([PEER_URL], 'etcd-cluster')), { term: 1, index: 1 }]
  const membership = bootstrapMembership([{ id, address: PEER_URL }])
  await storage.writeSnapshot(
    { position, membership, membershipIndex: 0 },
    encodeSnapshot(contents),
  )
  await storage.append({
    reset: position,
    entries: [],
    hardState: { term: 1, votedFor: null, commitIndex: 1 },
  })
  await storage[Symbol.asyncDispose]()
  const reopened = fileStorage({ location })
  const server = await startServer({ storage: reopened })
  onTestFinished(() => server.close().then(() => reopened[Symbol.asyncDispose]()))
  return server.client
}

export interface TestAgent extends RunningBackup {
  readonly events: readonly LogEvent[]
  /** Waits for an event of this type. */
  logged(type: string): Promise<LogEvent>
}

/** Starts a backup agent and closes it when the test finishes. */
export async function newAgent(client: EtcdClient, options: BackupOptions): Promise<TestAgent> {
  const events: LogEvent[] = []
  const log = (event: LogEvent): void => void events.push(event)
  const backup = await startBackup(client, { intervalMs: 20, log, ...options })
  onTestFinished(() => backup.close())
  const logged = (type: string): Promise<LogEvent> =>
    until(type, () => events.find((event) => event.type === type) ?? null)
  return { ...backup, events, logged }
}

/** Starts a cluster and an agent, and waits for the first full backup. */
export async function newBackedUp(
  options: Partial<BackupOptions> = {},
): Promise<{ server: EmbeddedServer; client: EtcdClient; to: string; agent: TestAgent }> {
  const [server, to] = [await newServer(), options.to ?? (await newDirectory())]
  const agent = await newAgent(server.client, { ...options, to })
  await saved(server.client)
  return { server, client: server.client, to, agent }
}

export async function fetchStatus(client: EtcdClient): Promise<BackupStatus | null> {
  return parseBackupStatus((await client.get(BACKUP_KEYS.status))?.text ?? '')
}

/** Writes a key and returns its revision once it is backed up. */
export async function saved(client: EtcdClient, key = 'mark', value = ''): Promise<number> {
  const { revision } = await client.put(key, value)
  await until(
    `${revision} is saved`,
    async () => ((await fetchStatus(client))?.revision ?? 0) >= revision,
  )
  return revision
}

/** Waits until the cluster and archive are unchanged for ten consecutive polls. */
export async function untilIdle(client: EtcdClient, lookAtArchive: () => unknown): Promise<void> {
  const polls = vi.spyOn(client.leases, 'list').mock.calls
  const look = async () => [(await client.status()).revision, await lookAtArchive()]
  await eventually(async () => {
    const [before, last] = [await look(), polls.length + 10]
    await until('ten lease polls have run', () => polls.length >= last)
    expect(await look()).toEqual(before)
  })
}

/** Restores the backup into a state machine, as a member would. */
export async function restore(options: MomentOptions): Promise<KvStateMachine> {
  await using state = await openBackup(options)
  const machine = kvStateMachine()
  await machine.restore(encodeSnapshot(state.contents))
  return machine
}

/** Writes a key, then asserts that the latest backup includes it and matches the cluster. */
export async function expectRestorable(client: EtcdClient, options: MomentOptions): Promise<void> {
  const revision = await saved(client)
  const state = await restore(options)
  expect(state.revision).toBeGreaterThanOrEqual(revision)
  expect(listPairs(state)).toEqual(await fetchPairs(client, state.revision))
}

/**
 * Installs a hook that runs before each call to an `Archive` method in the current test. The hook
 * can delay the call or make it fail.
 */
export function intercept(
  method: 'open' | 'writeAs' | 'remove',
  before: (name: string, archive: Archive) => unknown,
): void {
  const original = Archive.prototype[method]
  const spy = vi.spyOn(Archive.prototype, method).mockImplementation(async function (
    this: Archive,
    name: string,
    ...rest: unknown[]
  ) {
    await before(name, this)
    return await Reflect.apply(original, this, [name, ...rest])
  })
  onTestFinished(() => spy.mockRestore())
}

/** Builds the error that the S3 store throws for this response code. */
export function s3Error(code: string): BackupError {
  return new BackupError('UNAVAILABLE', code, { cause: { name: code } })
}

export function listPairs(machine: KvStateMachine): readonly string[] {
  const result = machine.range({ key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) })
  return result.type === 'failure' ? [result.code] : result.kvs.map(formatPair)
}

export async function fetchPairs(client: EtcdClient, revision: number): Promise<readonly string[]> {
  return (await client.range({ prefix: '' }, { revision })).pairs.map(formatPair)
}

function formatPair(pair: KeyValue): string {
  const { key, value, createRevision, modRevision, version, lease } = pair
  return [Buffer.from(key), Buffer.from(value), createRevision, modRevision, version, lease].join()
}

/** Lists the archive's file names in sorted order. */
export async function listFiles(directory: string): Promise<readonly string[]> {
  const names = await readdir(directory, { recursive: true })
  return names
    .filter((name) => /\.(?:full|changes)$/.test(name))
    .map((name) => name.replaceAll(sep, '/'))
    .sort()
}

/** Finds the change file that contains this revision. */
export async function findFile(directory: string, revision: number): Promise<string> {
  return (await listFiles(directory)).find((name) => {
    const [, last, after] = /\/(\d+)-.*-after-(\d+)/.exec(name) ?? []
    return Number(after) < revision && revision <= Number(last)
  })!
}

export async function flipByte(path: string, at = -12): Promise<void> {
  const bytes = await readFile(path)
  bytes[(at + bytes.length) % bytes.length]! ^= 1
  await writeFile(path, bytes)
}

/** Mocks `Date.now` and returns a function that shifts the clock. */
export function shiftableClock(): (offsetMs: number) => void {
  const { now } = Date
  let offset = 0
  const spy = vi.spyOn(Date, 'now').mockImplementation(() => now() + offset)
  onTestFinished(() => spy.mockRestore())
  return (offsetMs) => void (offset = offsetMs)
}
