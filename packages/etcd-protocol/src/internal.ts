/**
 * Exports for the other Coracle packages. They can change in any minor release.
 *
 * @packageDocumentation
 */
export {
  BACKUP_KEYS,
  type BackupStatus,
  measureBackupAge,
  parseBackupStatus,
} from './backup-status.ts'
export { UNKNOWN_CLUSTER_ID } from './cluster-id.ts'
export { type Freeze, freezeId, freezeOf } from './freeze.ts'
export { escaped, formatKey, hexEscaped, unescapeKey } from './key-text.ts'
export {
  type Family,
  formatFamilies,
  type Labels,
  mergeMetrics,
  type Sample,
  sortAllLabels,
} from './metrics.ts'
export { brandClass } from './package-instances.ts'
export type { EnumSchema } from './schema-types.ts'
export { complete, emptyMessage, enumOf, fieldsOf } from './schema.ts'
export { CLOSED_CATALOG, TablesLayout } from './tables-layout.ts'
