/** Recognizes the backups of every Coracle package, so that an error can name the right restore call. */

/**
 * The output of `node.backup` or `host.backup`, that of `member.backup`, an etcd snapshot, or a legacy
 * server snapshot.
 */
type BackupKind = 'node' | 'member' | 'etcd' | 'earlier'

const SIGNATURES = [
  { kind: 'node', at: 0, magic: 'coracle group ' },
  { kind: 'member', at: 0, magic: 'coracle cluster backup ' },
  { kind: 'etcd', at: 16, magic: '\xed\xda\x0c\xed' },
  { kind: 'earlier', at: 0, magic: 'coracle snapshot\n' },
] as const

const SERVER = 'a key-value server: restore it with restoreEmbedded or coracle snapshot restore'
const ADVICE: Readonly<Record<BackupKind, string>> = {
  node: 'a node or a group: restore it with restoreNode, restoreKvStore or host.restore',
  member:
    'a cluster member: restore it with restoreBackup of @coracle/cluster or @coracle/replica, or with restoreEmbedded',
  etcd: SERVER,
  earlier: SERVER,
}

/** Identifies a backup by its first 32 bytes. */
export function findBackupKind(head: Uint8Array): BackupKind | undefined {
  return SIGNATURES.find(
    ({ at, magic }) => String.fromCharCode(...head.subarray(at, at + magic.length)) === magic,
  )?.kind
}

export function wrongBackupError(kind: BackupKind): RangeError {
  return new RangeError(`this is the backup of ${ADVICE[kind]}`)
}
