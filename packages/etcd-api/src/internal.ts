/**
 * Exports for the other Coracle packages. They can change in any minor release.
 *
 * @packageDocumentation
 */
export { decodeSnapshotInfo, SNAPSHOT_BLOCK_BYTES } from './database/earlier-snapshot.ts'
export { LiveKeys } from './database/live-keys.ts'
export {
  appliedIndexOf,
  describeEtcdDatabase,
  type EtcdDatabaseFile,
  type EtcdDatabaseStatus,
  readEtcdDatabase,
} from './database/read-database.ts'
export { etcdSnapshotPieces, SNAPSHOT_DIGEST_BYTES } from './database/snapshot-file.ts'
export { startClusteredServer } from './embedded/clustered-server.ts'
export { memberIdOf } from './protocol/ids.ts'
export { ETCD_STORAGE_VERSION, ETCD_VERSION } from './protocol/version.ts'
export { checkJsonLimits } from './server/encoding/json-splitter.ts'
export { toConsoleMetadata } from './server/gateway/http-call.ts'
export { isBrowserRequest } from './server/http/browser-request.ts'
export { checkJwtKeys } from './services/access/jwt-tokens.ts'
export { hasUnappliedAuthChange } from './services/access/unapplied-auth.ts'
export { describeMembers } from './services/cluster/members.ts'
export { describeMigration } from './services/context/following.ts'
export { formatAllMetrics } from './services/endpoints/metrics.ts'
export { JWT_METHODS } from './services/options/jwt.ts'
export { LIMIT_NAMES } from './services/options/limits.ts'
