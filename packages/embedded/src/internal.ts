/**
 * Exports for the other Coracle packages. They can change in any minor release.
 *
 * @packageDocumentation
 */
export { openBackupFile } from './backups/file.ts'
