/** One run of a member. The server and the simulator share it, and differ only in the platform. */
import type { ServerConfig } from '../config/config.ts'
import {
  addIdentityChecksum,
  type Identity,
  recordRemoval,
  RemovedError,
} from '../data-dir/identity.ts'
import { recordNewAddress } from '../peers/address-change.ts'
import type { FirstStartContext } from './first-start.ts'
import { prepareMember, untilStopped } from './lifecycle.ts'
import { type ServerParts, type ServerPlatform, startServer } from './server.ts'

export interface Platform extends FirstStartContext, ServerPlatform {
  /** Called once the member's identity is known. */
  openResources(config: ServerConfig): Promise<Resources>
}

/** The disk and the peer port of one run. They are disposed after the server. */
export interface Resources
  extends Omit<ServerParts, 'platform' | 'address' | 'log' | 'signal'>, AsyncDisposable {
  readonly peers: NonNullable<ServerParts['peers']>
  /** Called when the member is ready to serve clients. */
  onReady(): void
  /** Must call `serve`, which settles when the member has to stop, and return its outcome. */
  supervise(serve: () => Promise<void>): Promise<void>
}

/**
 * Initializes the data directory if `claimed` is null, and runs the server. Resolves after the
 * platform's signal aborts, and rejects if the member cannot start or stops by itself.
 */
export async function runServer(
  flags: ServerConfig,
  claimed: Identity | null,
  platform: Platform,
): Promise<void> {
  const { files, log, signal } = platform
  const { config, address } = await prepareMember(flags, claimed, platform)
  const resources = await platform.openResources(config)
  try {
    const server = await startServer(config, { ...resources, platform, address, log, signal })
    await addIdentityChecksum(config, files).catch((error: unknown) => log.warn(String(error)))
    const moving = address === null ? null : recordNewAddress(server, config, platform)
    const greeting = server.ready.then((isReady) => isReady && resources.onReady())
    try {
      const checked = { node: server.node, bootstrapFailure: server.startFailure }
      await resources.supervise(() => untilStopped(checked, config, platform))
    } finally {
      await server[Symbol.asyncDispose]()
      await Promise.all([moving, greeting])
    }
  } catch (error) {
    if (error instanceof RemovedError) await recordRemoval(config, files)
    throw error
  } finally {
    await resources[Symbol.asyncDispose]()
  }
}
