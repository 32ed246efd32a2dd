import { cp } from 'node:fs/promises'
import { eventually, freeAddresses, REAL_TICKS } from '@coracle/tooling-test-support'
import { describe, expect, test } from 'vitest'
import type { EmbeddedOptions } from '../src/index.ts'
import { newDirectory, start } from './support.ts'

const LOCAL = { serializable: true }

describe.each([false, true])('a restart without a quorum (workerThread: %s)', (workerThread) => {
  /** Starts two voters. `restart` starts the first alone, from the directory at `location`. */
  async function startPair() {
    const founders = await freeAddresses(2)
    const shared = { ...REAL_TICKS, founders, insecure: true, handOver: false }
    const options: EmbeddedOptions = {
      ...shared,
      address: founders[0]!,
      location: await newDirectory(),
      workerThread,
    }
    const other = { ...shared, address: founders[1]!, location: await newDirectory() }
    const [first, second] = await Promise.all([start(options), start(other)])
    const restart = async (location = options.location) => {
      await first.close()
      await second.close()
      const limits = { requestTimeoutMs: 200 }
      return await start({ ...options, location, waitForMajority: false, limits })
    }
    return { first, location: options.location, restart }
  }

  test('serves everything that the member had applied before a clean stop', async () => {
    const { first, restart } = await startPair()
    for (const value of ['old', 'new']) await eventually(() => first.client.put('key', value))
    const { client } = await restart()
    expect((await client.get('key', LOCAL))?.text).toBe('new')
  })

  test('serves nothing after a crash if the last log entry enables authentication', async () => {
    const { first, location, restart } = await startPair()
    const { raw } = first.client
    await eventually(() => first.client.put('key', 'secret'))
    await raw.call('etcdserverpb.Auth/UserAdd', { name: 'root', options: { no_password: true } })
    await raw.call('etcdserverpb.Auth/UserGrantRole', { user: 'root', role: 'root' })
    await raw.call('etcdserverpb.Auth/AuthEnable', {})
    // A copy of an idle member's directory is what a crash would leave.
    const crashed = await newDirectory()
    await cp(location, crashed, { recursive: true })
    const { client } = await restart(crashed)
    const read = client.raw.call('etcdserverpb.KV/Range', { ...LOCAL, key: Buffer.from('key') })
    await expect(read).rejects.toThrow(/timed out|user name is empty/)
  })
})
