import { encodeCommand, kvStateMachine } from '@coracle/kv-state-machine'
import { bootstrapMembership, type RaftNode, systemEnvironment } from '@coracle/raft-core'
import { expect, test } from 'vitest'
import { createLog } from '../../../src/base/log/log.ts'
import { resolveConfig } from '../../../src/member/config/config.ts'
import { parseCommandLine } from '../../../src/member/flags/parse.ts'
import { FirstService } from '../../../src/member/start/first-service.ts'

const OWN_URL = ['--initial-advertise-peer-urls=http://a:2380']

test.each([
  ['the default peer URL', [], ['a'], false, 0],
  ['its own peer URL', OWN_URL, ['a'], false, 2_000],
  ['a longer election timeout', [...OWN_URL, '--election-timeout=3000'], ['a'], false, 4_000],
  ['peers', OWN_URL, ['a', 'b'], false, 0],
  ['data', OWN_URL, ['a'], true, 0],
])('a member with %s holds its clients as long as needed', async (_, flags, ids, hasData, ms) => {
  const line = parseCommandLine(flags, {})
  if (line.type !== 'run') throw new Error('the flags are invalid')
  const stateMachine = kvStateMachine()
  const data = encodeCommand({
    type: 'publish-member',
    request: { id: 'a', name: 'a', clientUrls: [] },
  })
  if (hasData) stateMachine.apply([{ index: 1, term: 1, data }])
  const membership = bootstrapMembership(ids.map((id) => ({ id, address: id })))
  const node = { status: () => ({ id: 'a', membership }), stopped: new Promise(() => {}) }
  let nowMs = 0
  const service = new FirstService(resolveConfig(line.settings), {
    node: node as unknown as RaftNode,
    stateMachine,
    log: createLog('error', { write() {} }),
    environment: {
      ...systemEnvironment(),
      now: () => nowMs,
      after(delayMs, callback) {
        nowMs += delayMs
        queueMicrotask(callback)
        return () => {}
      },
    },
  })
  expect(service.isDelayed).toBe(ms > 0)
  await service.wait(new AbortController().signal)
  expect(nowMs).toBe(ms)
})
