/**
 * Recovers keys when the checkpoint is lost. The index determines which versions are live, because
 * scanning records alone would resurrect deleted keys.
 */
import type { StateFiles } from '@coracle/raft-core'
import { AuthStore } from '../auth/auth-store.ts'
import type { Lease } from '../commands/types.ts'
import { FILE_HEADER } from '../engine/files/blocks.ts'
import { Disk } from '../engine/files/disk.ts'
import { StoredFile } from '../engine/files/stored-file.ts'
import { byId } from '../engine/index/leases.ts'
import { readPair } from '../engine/log/record.ts'
import { isLive } from '../engine/ref.ts'
import type { KvContents } from '../snapshot/contents.ts'
import { recoveredHistory, type Placeholder, findPlaceholders } from './recovered-history.ts'
import { orphansIn, type Report, type Verification, tryRead } from './verify.ts'

/**
 * The TTL given to recovered leases, whose original TTL is unknown. One hour gives the operator
 * time to save the attached keys before they expire.
 */
const LEASE_TTL_SECONDS = 3_600

/**
 * Recovers the latest version of each key, with placeholders for lost values. Returns null if there
 * is no readable index.
 */
export async function contentsByIndex(
  files: StateFiles,
  report: Report,
): Promise<KvContents | null> {
  const disk = new Disk(files)
  // File sizes and block offsets are unknown without the checkpoint.
  const all = (await files.names()).map(
    (name) => new StoredFile(disk, { name, bytes: Infinity, blocksAt: Infinity }),
  )
  const ofKind = (kind: string): StoredFile[] => all.filter(({ name }) => name.startsWith(kind))
  const [index] = ofKind('index-').sort((a, b) => b.number - a.number)
  if (index === undefined) return null
  const orphans = await tryRead(() => liveKeysIn(index, disk))
  if (orphans === null) {
    report(`${index.name} is corrupted`)
    return null
  }
  const remains = { orphans, withoutColumns: ofKind('segments-'), segments: [], corrupt: new Map() }
  const placeholders = await findPlaceholders(remains)
  const revision = placeholders.reduce((most, each) => Math.max(most, findLeastRevision(each)), 1)
  const leases = recreateLeases(placeholders)
  report(
    `without a checkpoint, the history and all writes after revision ${revision} are lost, if there were any`,
  )
  report('without a checkpoint, users and roles are lost, and authentication is disabled')
  if (leases.length > 0)
    report(`without a checkpoint, each lease that has a key gets a TTL of ${LEASE_TTL_SECONDS} s`)
  return {
    revision,
    compactRevision: revision,
    auth: new AuthStore().freeze(),
    alarms: [],
    leases: () => leases,
    changes: () => recoveredHistory(remains, placeholders),
  }
}

async function liveKeysIn(index: StoredFile, disk: Disk): Promise<Verification['orphans']> {
  const { length: bytes } = await index.read(0, Infinity)
  const sized = new StoredFile(disk, { name: index.name, bytes, blocksAt: FILE_HEADER.length })
  const entries = await orphansIn(sized, () => false)
  return new Map([...entries].filter(([, { ref }]) => isLive(ref)))
}

function findLeastRevision({ record, newest }: Placeholder): number {
  return record === null ? newest.createRevision : readPair(record).modRevision
}

function recreateLeases(placeholders: readonly Placeholder[]): readonly Lease[] {
  const ids = new Set(placeholders.map(({ newest }) => newest.lease))
  ids.delete(0n)
  const ttl = LEASE_TTL_SECONDS
  return [...ids].map((id, at) => ({ id, ttl, remainingTtl: ttl, renewal: at + 1 })).sort(byId)
}
