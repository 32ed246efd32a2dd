/** The startup logic, for the simulator. This entry point is neither built nor published. */
export { requestTimeoutMs, resolveConfig, type ServerConfig } from './member/config/config.ts'
export type { Files } from './member/data-dir/files.ts'
export {
  DirectoryError,
  isInitialized,
  loadIdentity,
  storageLocation,
} from './member/data-dir/identity.ts'
export { writeInitialState } from './member/data-dir/initial-state.ts'
export { writeRestored } from './member/data-dir/restored.ts'
export { parseCommandLine, type Settings } from './member/flags/parse.ts'
export { recordNewAddress } from './member/peers/address-change.ts'
export { formatClusterName, formatOrigin } from './member/peers/origin.ts'
export type { PeerClient } from './member/peers/peer-client.ts'
export { hashClusterToken, parseClusterView } from './member/peers/protocol.ts'
export { toClusterView } from './member/peers/routes.ts'
export type { FirstStartContext } from './member/start/first-start.ts'
export { prepareMember, untilStopped, withRejoin } from './member/start/lifecycle.ts'
export { startMemberNode } from './member/start/node.ts'
export { publishAfterBootstrap } from './member/start/publish.ts'
