import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  bumpRevision,
  durableKvStateMachine,
  kvStateMachine,
  startKvStore,
} from '@coracle/kv-state-machine'
import { RaftError } from '@coracle/raft-core'
import { fileStateFiles } from '@coracle/storage-file'
import { testDeployments } from '@coracle/tooling-test-support/deployments'
import { memoryNetwork } from '@coracle/transport-memory'
import { describe, expect, onTestFinished, test } from 'vitest'
import { inProcessNetwork, recoverMember, restoreBackup, startMember } from '../src/index.ts'

const logIn = (location: string) => ({ location: join(location, 'raft') })

const raisingIn = (location: string) => ({ ...logIn(location), firstCommands: bumpRevision() })

function openState(location: string) {
  const files = fileStateFiles({ location: join(location, 'state') })
  const stateMachine = durableKvStateMachine(files)
  return { stateMachine, close: () => stateMachine.close().then(() => files.close()) }
}

describe.each([false, true])('a key-value store (on disk: %s)', (isOnDisk) => {
  testDeployments({
    network: () => inProcessNetwork(memoryNetwork()),
    async start(options) {
      const state = isOnDisk ? openState(options.location) : null
      const kv = await startKvStore({
        stateMachine: state?.stateMachine ?? kvStateMachine(),
        cluster: (parts) => startMember({ ...parts, ...options, ...logIn(options.location) }),
      }).catch(async (error: unknown) => {
        await state?.close()
        throw error
      })
      const { member } = kv
      return {
        member: {
          health: () => member.health(),
          lead: (work) => member.lead(work),
          backup: () => member.backup(),
          close: () => kv.close().then(state?.close),
        },
        write: (word) => kv.put(word, ''),
        readAll: async () => (await kv.range({ prefix: '' })).pairs.map(({ keyText }) => keyText),
      }
    },
    restore: (backup, { location }) => restoreBackup(backup, raisingIn(location)),
    async recover({ location }) {
      if (!isOnDisk) return await recoverMember(raisingIn(location))
      const { stateMachine, close } = openState(location)
      await using _ = { [Symbol.asyncDispose]: close }
      return await recoverMember({ ...raisingIn(location), stateMachine })
    },
    isRefusal: (error) =>
      error instanceof RaftError && ['NOT_LEADER', 'PROPOSAL_DROPPED'].includes(error.code),
  })
})

test.each([false, true])('a lost log is detected (workerThread: %s)', async (workerThread) => {
  const location = await mkdtemp(join(tmpdir(), 'kv-store-'))
  onTestFinished(() => rm(location, { recursive: true }))
  async function run(): Promise<void> {
    const { stateMachine, close } = openState(location)
    await using _ = { [Symbol.asyncDispose]: close }
    await using kv = await startKvStore({
      stateMachine,
      cluster: (parts) => startMember({ ...parts, ...logIn(location), workerThread }),
    })
    await expect.poll(() => kv.node.status().snapshotIndex, { timeout: 30_000 }).toBeGreaterThan(0)
  }
  await run()
  await rm(logIn(location).location, { recursive: true })
  await expect(run()).rejects.toMatchObject({ code: 'WRONG_STORAGE' })
})
