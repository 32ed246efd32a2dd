import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { captureWarnings } from '@coracle/tooling-test-support/warnings'
import { expect, onTestFinished, test } from 'vitest'
import { startMember } from '../src/index.ts'

test.each([false, true])(
  'logs a mistake and a failure once, with workerThread: %s',
  async (workerThread) => {
    const location = await mkdtemp(join(tmpdir(), 'coracle-warnings-'))
    onTestFinished(() => rm(location, { recursive: true }))
    using warnings = captureWarnings(/promises|broken/)
    const logged: string[] = []
    await using member = await startMember({
      location,
      workerThread,
      log: ({ type, message }) => /promises|broken/.test(message) && logged.push(type),
      stateMachine: {
        durableIndex: 0,
        apply(commands) {
          if (commands[0]?.data[0] === 0) throw new Error('broken')
          return commands.map(async () => null)
        },
        async *snapshot() {},
        async restore() {},
      },
    })
    for (const byte of [1, 2]) await member.node.propose(Uint8Array.of(byte))
    await expect(member.node.propose(Uint8Array.of(0))).rejects.toMatchObject({ code: 'STOPPED' })
    await member.stopped
    expect(logged).toEqual(['mistake', 'failed'])
    expect(warnings.messages).toEqual([])
    expect(member.node.status()).toMatchObject({ role: 'follower', leader: null, isStopped: true })
  },
)
