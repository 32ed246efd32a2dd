import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { eventually, freeAddresses } from '@coracle/tooling-test-support'
import { expect, onTestFinished, test } from 'vitest'
import type { OpenChannel, PeerHandler } from '../src/internal.ts'
import { startInRealTime } from './support.ts'

test('members with and without a worker thread exchange messages on their peer channel', async () => {
  const founders = await freeAddresses(3)
  const [one, other] = await Promise.all(
    founders.map(async (address, at) => {
      const location = await mkdtemp(join(tmpdir(), 'coracle-channel-'))
      onTestFinished(() => rm(location, { recursive: true }))
      const channel = { send: (() => {}) as PeerHandler, received: new Set<string>() }
      const openChannel: OpenChannel = (send) => {
        channel.send = send
        return ({ peer, data }) => channel.received.add(`${peer}: ${data.join()}`)
      }
      const options = { founders, address, location, insecure: true, workerThread: at === 0 }
      const { node } = await startInRealTime({ ...options, openChannel })
      return { id: node.id, ...channel }
    }),
  )
  for (const [from, to] of [
    [one!, other!],
    [other!, one!],
  ] as const)
    await eventually(() => {
      from.send({ peer: to.id, data: Uint8Array.of(1, 2) })
      expect([...to.received]).toEqual([`${from.id}: 1,2`])
    })
})
