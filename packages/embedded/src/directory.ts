/**
 * Data directory layout. As in the standalone server, the log is in `raft` and the key-value store
 * is in `state`.
 */
import { existsSync, readdirSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { type DurableKvStateMachine, durableKvStateMachine } from '@coracle/kv-state-machine'
import { RaftError, systemEnvironment } from '@coracle/raft-core'
import { checkString } from '@coracle/raft-core/checks'
import { fileStateFiles, isFileStorage, type WaitForSpace } from '@coracle/storage-file'

export interface Keys extends AsyncDisposable {
  readonly stateMachine: DurableKvStateMachine
}

const LOG = 'raft'
const KEYS = 'state'

/** Returns an absolute path, so that later working directory changes have no effect. */
export function resolveLocation(location: string): string {
  checkString('location', location)
  if (location === '') throw new RangeError('location must not be empty')
  return resolve(location)
}

/**
 * Returns the log directory. Rejects if the location contains data that the member would ignore at
 * startup.
 */
export async function locateLog(location: string): Promise<string> {
  const log = join(resolveLocation(location), LOG)
  const refuse = (what: string, advice: string): RaftError =>
    new RaftError('WRONG_STORAGE', `${location} ${what}, and is unchanged: ${advice}`)
  if (['member.json', 'member'].some((name) => existsSync(join(location, name))))
    throw refuse('is the data directory of a server, Coracle or etcd', 'choose another')
  if ([LOG, KEYS].includes(basename(location)) && (await isFileStorage(location)))
    throw refuse("is part of a member's data", `use ${dirname(location)}`)
  if (await isFileStorage(location))
    throw refuse(
      'has the log of another member',
      `if it was created by startServer({ cluster }), move its files into ${log}`,
    )
  if (hasKeys(location) && !(await isFileStorage(log)))
    throw refuse(
      'has keys but no log',
      'use an empty directory, to join the cluster again or to restore a backup. If the log is in ' +
        'a custom storage, keep this directory, and use the functions of @coracle/cluster',
    )
  return log
}

/** Opens the key-value store. Its directory is created and locked on first use. */
export function openKeys(location: string, waitForSpace?: WaitForSpace): Keys {
  const files = fileStateFiles({ location: join(location, KEYS), waitForSpace })
  const stateMachine = durableKvStateMachine(files, {
    eventLoop: systemEnvironment(),
    deferValues: true,
    stopAtUnknownCommand: true,
  })
  return {
    stateMachine,
    async [Symbol.asyncDispose]() {
      await using _ = files
      await stateMachine[Symbol.asyncDispose]()
    },
  }
}

function hasKeys(location: string): boolean {
  const folder = join(location, KEYS)
  return existsSync(folder) && readdirSync(folder).some((name) => name.startsWith('checkpoint'))
}
