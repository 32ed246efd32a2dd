import { statSync } from 'node:fs'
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

  test('serves reads after a crash, unless the last log entry enables authentication', async () => {
    const { first, location, restart } = await startPair()
    const { raw } = first.client
    await eventually(() => first.client.put('key', 'secret'))
    await first.member.node.snapshot()
    await raw.call('etcdserverpb.Auth/UserAdd', { name: 'root', options: { no_password: true } })
    await raw.call('etcdserverpb.Auth/UserGrantRole', { user: 'root', role: 'root' })
    const beforeEnabling = await crashedCopy(location)
    await raw.call('etcdserverpb.Auth/AuthEnable', {})
    const afterEnabling = await crashedCopy(location)

    const open = await restart(beforeEnabling)
    expect((await open.client.get('key', LOCAL))?.text).toBe('secret')
    await open.close()
    const { client } = await restart(afterEnabling)
    const read = client.get('key', { ...LOCAL, retry: false })
    await expect(read).rejects.toThrow(/timed out|user name is empty/)
  })
})

/** A copy of an idle member's directory, without its lock sockets, is what a crash would leave. */
async function crashedCopy(location: string): Promise<string> {
  const copy = await newDirectory()
  await cp(location, copy, { recursive: true, filter: (path) => !statSync(path).isSocket() })
  return copy
}
