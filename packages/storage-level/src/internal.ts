/**
 * Exports for the other Coracle packages. They can change in any minor release.
 *
 * @packageDocumentation
 */
export { sharedStorageOn } from './shared/shared-storage.ts'
