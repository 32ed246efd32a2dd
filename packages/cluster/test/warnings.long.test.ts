import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import type { StateMachine } from '@coracle/raft-core'
import { captureWarnings } from '@coracle/tooling-test-support/warnings'
import { describe, expect, onTestFinished, test } from 'vitest'
import { startMember } from '../src/index.ts'

describe.each([false, true])('with workerThread: %s', (workerThread) => {
  async function start(stateMachine: StateMachine, logged: string[] = []) {
    const location = await mkdtemp(join(tmpdir(), 'coracle-warnings-'))
    onTestFinished(() => rm(location, { recursive: true }))
    return await startMember({
      location,
      workerThread,
      log: ({ type, message }) => /promises|broken/.test(message) && logged.push(type),
      stateMachine,
    })
  }
  const machineWith = (apply: StateMachine['apply']): StateMachine => ({
    durableIndex: 0,
    apply,
    async *snapshot() {
      yield Uint8Array.of(1)
    },
    restore: async (chunks) => void (await buffer(chunks)),
  })

  test.each<[string, StateMachine['apply']]>([
    ['rejects', () => Promise.reject(new Error('broken'))],
    ['returns promises', (commands) => commands.map(async () => null)],
  ])('an apply that %s stops the member, and is logged once', async (_, apply) => {
    using warnings = captureWarnings(/promises|broken/)
    const logged: string[] = []
    await using member = await start(machineWith(apply), logged)
    await expect(member.node.propose(Uint8Array.of(0))).rejects.toMatchObject({ code: 'STOPPED' })
    await member.stopped
    expect(logged).toEqual(['failed'])
    expect(warnings.messages).toEqual([])
    expect(member.node.status()).toMatchObject({ role: 'follower', leader: null, isStopped: true })
  })

  test('a reused state machine applies no command', async () => {
    let count = 0
    const stateMachine = machineWith((commands) => commands.map(() => ++count))
    async function write(): Promise<void> {
      await using member = await start(stateMachine)
      await member.node.propose(Uint8Array.of(0)).catch(async (error: Error) => {
        throw (await member.stopped) ?? error
      })
    }
    await write()
    await expect(write()).rejects.toThrow('Create a new state machine')
    expect(count).toBe(1)
  })
})
