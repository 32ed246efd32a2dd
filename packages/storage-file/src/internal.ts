/**
 * Exports for the other Coracle packages. They can change in any minor release.
 *
 * @packageDocumentation
 */
export { diskSpace, type DiskSpace } from './disk-space.ts'
export { readFully } from './files.ts'
export { resolveFile, saveFile } from './save-file.ts'
export { syncPath } from './sync-directory.ts'
