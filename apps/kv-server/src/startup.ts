/** The server's assembly, for the simulator. This entry point is neither built nor published. */
export { resolveConfig, type ServerConfig } from './member/config/config.ts'
export type { Files } from './member/data-dir/files.ts'
export {
  DirectoryError,
  isInitialized,
  loadIdentity,
  stateLocation,
  storageLocation,
} from './member/data-dir/identity.ts'
export { writeInitialState } from './member/data-dir/initial-state.ts'
export { writeRestored } from './member/data-dir/restored.ts'
export { parseCommandLine, type Settings } from './member/flags/parse.ts'
export type { ClientApi } from './member/listen/clients.ts'
export { formatClusterName, formatOrigin } from './member/peers/origin.ts'
export type { PeerClient } from './member/peers/peer-client.ts'
export { CLUSTER_HEADER, parseClusterView, STATE_PATH } from './member/peers/protocol.ts'
export { type PeerRouteContext, peerRoutes, toClusterView } from './member/peers/routes.ts'
export { type Platform, type Resources, runServer } from './member/start/assembly.ts'
export { withRejoin } from './member/start/lifecycle.ts'
