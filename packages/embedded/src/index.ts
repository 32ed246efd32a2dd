/**
 * A durable, replicated key-value server with the API of etcd, inside the processes of a service.
 *
 * @packageDocumentation
 */
export { toFirstContents } from './backups/contents.ts'
export { type BackupFile, openBackupFile } from './backups/file.ts'
export {
  recoverEmbedded,
  type RecoverEmbeddedOptions,
  restoreEmbedded,
  type RestoreEmbeddedOptions,
} from './offline.ts'
export { type Embedded, type EmbeddedOptions, startEmbedded } from './start.ts'
