/** Readers for the supported backup file formats. */
import { createHash } from 'node:crypto'
import { readRange } from '@coracle/backup/internal'
import type { BackupInfo } from '@coracle/cluster'
import { BackupReader, findFormat } from '@coracle/cluster/internal'
import {
  decodeSnapshotInfo,
  describeEtcdDatabase,
  ETCD_STORAGE_VERSION,
  type EtcdDatabaseFile,
  type EtcdDatabaseStatus,
  LiveKeys,
  readEtcdDatabase,
  SNAPSHOT_BLOCK_BYTES,
  SNAPSHOT_DIGEST_BYTES,
} from '@coracle/etcd-api/internal'
import { type KvContents, type KvStateMachine, kvStateMachine } from '@coracle/kv-state-machine'
import { crc32c, decodeSnapshot } from '@coracle/kv-state-machine/internal'
import { wrongBackupError } from '@coracle/raft-core/internal'
import { readFully } from '@coracle/storage-file/internal'

/** A backup in any format. Its file must stay open while it is used. */
export interface BackupFile {
  /** Source cluster and log position. Present only in backups created by `member.backup()`. */
  readonly info?: BackupInfo
  /**
   * Checksum status: `lacking` for a database file copied from a stopped etcd, `cut` for a
   * truncated file.
   */
  readonly digest: 'present' | 'lacking' | 'cut'
  /**
   * Verifies the checksum, and rejects with a RangeError on a mismatch. Requires `digest` to be
   * `present`.
   */
  checkDigest(): Promise<void>
  status(): Promise<EtcdDatabaseStatus>
  contents(): Promise<KvContents>
}

/** Rejects with a RangeError if the file is not a backup of a key-value server. */
export async function openBackupFile(file: EtcdDatabaseFile): Promise<BackupFile> {
  const head = await readFully(file.source, 0, SNAPSHOT_BLOCK_BYTES)
  switch (findFormat(head)) {
    case 'member':
      return await openMemberBackup(file)
    case 'etcd':
      return openEtcdSnapshot(file)
    case 'earlier':
      return openEarlierSnapshot(file, head)
    case 'node':
      throw wrongBackupError('node')
    case undefined:
      throw new RangeError('this is not a snapshot, and not a backup of a member')
  }
}

/** Opens a backup created by `member.backup()`. */
async function openMemberBackup(file: EtcdDatabaseFile): Promise<BackupFile> {
  await using first = new BackupReader(readRange(file))
  const info = await first.readInfo('keys')
  async function* readSnapshot(): AsyncGenerator<Uint8Array> {
    await using reader = new BackupReader(readRange(file))
    await reader.readInfo()
    yield* reader.readSnapshot()
  }
  const checksum = async (): Promise<number> => {
    let hash = 0
    for await (const chunk of readSnapshot()) hash = crc32c(chunk, hash)
    return hash
  }
  return {
    info,
    digest: 'present',
    async checkDigest() {
      for await (const _ of readSnapshot());
    },
    async status() {
      const hash = await checksum()
      const contents = await decodeSnapshot(readSnapshot)
      const { revision, compactRevision } = contents
      const keys = new LiveKeys([compactRevision, compactRevision])
      for await (const batch of contents.changes()) for (const change of batch) keys.add(change)
      const { sizeBytes } = file
      return { hash, revision, totalKeys: keys.count, sizeBytes, version: ETCD_STORAGE_VERSION }
    },
    contents: () => decodeSnapshot(readSnapshot),
  }
}

/** Opens a `snapshot save` file, or a database file copied from a stopped etcd. */
function openEtcdSnapshot(file: EtcdDatabaseFile): BackupFile {
  const trailer = openTrailer(file)
  const digestBytes = trailer.digest === 'present' ? SNAPSHOT_DIGEST_BYTES : 0
  const database = { ...file, sizeBytes: file.sizeBytes - digestBytes }
  return {
    ...trailer,
    status: () => describeEtcdDatabase(database),
    contents: () => readEtcdDatabase(database),
  }
}

/** Opens a legacy snapshot: a 512-byte header followed by a state machine snapshot. */
function openEarlierSnapshot(file: EtcdDatabaseFile, header: Uint8Array): BackupFile {
  const { sizeBytes } = file
  const { payloadBytes, revision, keyCount, version } = decodeSnapshotInfo(header)
  const end = SNAPSHOT_BLOCK_BYTES + payloadBytes
  if (sizeBytes < end) throw new RangeError(`it is truncated, at byte ${sizeBytes}`)
  const load = async (): Promise<KvStateMachine> => {
    const stateMachine = kvStateMachine()
    await stateMachine.restore(readRange(file, SNAPSHOT_BLOCK_BYTES, end))
    return stateMachine
  }
  return {
    ...openTrailer(file),
    async status() {
      return { hash: (await load()).hash(), revision, totalKeys: keyCount, sizeBytes, version }
    },
    contents: async () => (await load()).contents(),
  }
}

/**
 * Locates the trailing SHA-256 checksum. As in etcd, its presence is inferred from the file size.
 */
function openTrailer(file: EtcdDatabaseFile): Pick<BackupFile, 'digest' | 'checkDigest'> {
  const rest = file.sizeBytes % SNAPSHOT_BLOCK_BYTES
  const end = file.sizeBytes - rest
  return {
    digest: rest === SNAPSHOT_DIGEST_BYTES ? 'present' : rest === 0 ? 'lacking' : 'cut',
    async checkDigest() {
      const hash = createHash('sha256')
      for await (const chunk of readRange(file, 0, end)) hash.update(chunk)
      const found = hash.digest('hex')
      const wanted = (await readFully(file.source, end, rest)).toString('hex')
      if (found !== wanted) throw new RangeError(`expected sha256 [${wanted}], got [${found}]`)
    },
  }
}
