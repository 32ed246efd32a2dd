import { setImmediate } from 'node:timers/promises'
import { kvStateMachine } from '@coracle/kv-state-machine'
import { type Environment, systemEnvironment } from '@coracle/raft-core'
import { memoryStorage } from '@coracle/storage-memory'
import { memoryNetwork } from '@coracle/transport-memory'
import { expect, test } from 'vitest'
import { resolveConfig } from '../../../src/member/config/config.ts'
import { parseCommandLine } from '../../../src/member/flags/parse.ts'
import type { StartupContext } from '../../../src/member/peers/context.ts'
import { startMemberNode } from '../../../src/member/start/node.ts'

const OWN_URL = ['--initial-advertise-peer-urls=http://a:2380']

test.each([
  ['the default peer URL', [], 0],
  ['its own peer URL', OWN_URL, 2],
  ['a longer election timeout', [...OWN_URL, '--election-timeout=3000'], 4],
])(
  'a sole initial member with %s delays its election as long as needed',
  async (_, flags, seconds) => {
    const line = parseCommandLine(flags, {})
    if (line.type !== 'run') throw new Error('the flags are invalid')
    const config = resolveConfig(line.settings)
    const timers = new Set<() => void>()
    let nowMs = 0
    const environment: Environment = {
      ...systemEnvironment(),
      now: () => nowMs,
      every(_intervalMs, callback) {
        timers.add(callback)
        return () => timers.delete(callback)
      },
    }
    await using storage = memoryStorage()
    await using transport = memoryNetwork().transport(config.member.nodeId)
    const context = {
      environment,
      log: console,
      files: { remove: async () => {} },
    } as unknown as StartupContext
    const parts = { storage, transport, stateMachine: kvStateMachine(), address: null, context }
    await using node = (await startMemberNode(config, parts)).node
    while (node.status().term === 1) {
      nowMs += config.heartbeatMs
      for (const callback of timers) callback()
      for (let turn = 0; turn < 2; turn++) await setImmediate()
    }
    expect(Math.round(nowMs / 1_000)).toBe(seconds)
  },
)
