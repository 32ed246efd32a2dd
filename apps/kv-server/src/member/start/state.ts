/** Opens the member's on-disk key-value store. */
import {
  durableKvStateMachine,
  type DurableKvStateMachine,
  type DurableKvStateMachineOptions,
} from '@coracle/kv-state-machine'
import { systemEnvironment } from '@coracle/raft-core'
import { fileStateFiles, type FileStateFilesOptions } from '@coracle/storage-file'
import type { ServerConfig } from '../config/config.ts'
import { stateLocation } from '../data-dir/identity.ts'
import { createThrottle } from './throttle.ts'

export interface MemberState extends AsyncDisposable {
  readonly stateMachine: DurableKvStateMachine
}

/** Opens the key-value store. Its directory is created on first use. */
export function openState(
  config: Pick<ServerConfig, 'dataDir' | 'fsync'>,
  options: Partial<FileStateFilesOptions> & DurableKvStateMachineOptions = {},
): MemberState {
  const { location = stateLocation(config), fsync = config.fsync, waitForSpace, ...rest } = options
  const files = fileStateFiles({ location, fsync, waitForSpace })
  const stateMachine = durableKvStateMachine(files, {
    eventLoop: systemEnvironment(),
    deferValues: true,
    stopAtUnknownCommand: true,
    throttle: createThrottle(),
    ...rest,
  })
  return {
    stateMachine,
    async [Symbol.asyncDispose]() {
      await stateMachine[Symbol.asyncDispose]()
      await files[Symbol.asyncDispose]()
    },
  }
}
