import { until } from '@coracle/tooling-test-support'
import { CONNECTION_MISTAKES, UNTRACED } from '@coracle/tooling-test-support/connection-mistakes'
import { captureWarnings } from '@coracle/tooling-test-support/warnings'
import { expect, test } from 'vitest'
import { startNode } from './nodes.ts'

test.each(CONNECTION_MISTAKES)('warns about %s', async (_, ofA, ofB, pattern) => {
  using warnings = captureWarnings(/^node [ab] /)
  const a = await startNode('a', { ...UNTRACED, ...ofA })
  const { address } = await startNode('b', { ...UNTRACED, ...ofB })
  a.transport.setPeers([{ id: 'b', address }])
  await until(() => warnings.messages.length > 0)
  expect(warnings.messages).toEqual([expect.stringMatching(pattern)])
})

test('the error for a port that is in use has its code', async () => {
  const { address } = await startNode('a')
  const listen = { host: '127.0.0.1', port: Number(address.split(':')[1]) }
  await expect(startNode('b', { listen })).rejects.toMatchObject({ code: 'EADDRINUSE' })
})
