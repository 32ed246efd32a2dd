/**
 * Exports for the other Coracle packages. They can change in any minor release.
 *
 * @packageDocumentation
 */
export { BackupReader } from './data/backup-format.ts'
export { findFormat, findPacking } from './data/backup-kinds.ts'
export { closeFileStream, unpackBackup } from './data/backup-source.ts'
export { loggedDiskSpace } from './data/disk-space.ts'
export { checkEmpty, restoreSnapshot } from './data/offline.ts'
export { fileWatcher } from './file-watcher.ts'
export type { OpenChannel, PeerHandler } from './network/peer-channel.ts'
export { isCertificateLabel, type PemBlock, readPem } from './network/pem.ts'
export { MEMBER_OPTIONS } from './options.ts'
