import { createHmac } from 'node:crypto'
import { systemEnvironment } from '@coracle/raft-core'
import { expect, onTestFinished, test } from 'vitest'
import type { CallRecord, EtcdServerOptions } from '../../../src/index.ts'
import { startHarness } from '../../support/harness.ts'

async function start(options: Partial<EtcdServerOptions> = {}) {
  const records: CallRecord[] = []
  const harness = await startHarness({
    audit: { write: (each) => void records.push(each) },
    ...options,
  })
  onTestFinished(async () => await harness[Symbol.asyncDispose]())
  const { client } = harness.server
  const logged = (key: string) => client.put(key, '').then(() => records.at(-1)?.subject?.['key'])
  return { client, records, logged }
}

test.each(['.catalog', '.sessions/1f', '.deleted/users'])(
  'redacts the row keys under a prefix that contains the metadata key %s',
  async (marker) => {
    const { client, records, logged } = await start()
    expect(await logged(`é/app/${marker}`)).toBe(`é/app/${marker}`)
    for (const space of [
      'users',
      'users.byMail',
      'users._expiry',
      'jobs.keys',
      '.walks',
      '.results',
    ])
      for (const rest of ['name zoe@x', 'zoe@x/.catalog', 'zoe@x'.repeat(99)])
        expect(await logged(`é/app/${space}/${rest}`)).toMatch(
          new RegExp(`^é/app/${space}/\\\\#[\\da-f]{16}$`),
        )
    await client.delete({ prefix: 'é/app/users/zoe@x' })
    await client.txn({ success: [{ delete: { prefix: 'é/app/users/zoe@x' } }] })
    expect(JSON.stringify(records)).not.toContain('zoe')
    expect(await logged('é/other/users/zoe')).toBe('é/other/users/zoe')
  },
)

test('two servers produce the same key hashes only if they share a redaction secret', async () => {
  const key = 'app/users/zoe'
  const logWith = async (options = {}) => {
    const { logged } = await start(options)
    await logged('app/.catalog')
    expect(await logged(key)).toBe(await logged(key))
    return logged(key)
  }
  const logRedactionSecret = 'sixteen letters!'
  const digest = createHmac('sha256', logRedactionSecret).update(key).digest('hex')
  expect(await logWith()).not.toBe(await logWith())
  expect(await logWith({ logRedactionSecret })).toBe(`app/users/\\#${digest.slice(0, 16)}`)
  expect(await logWith({ logRedaction: false })).toBe(key)
  await expect(start({ logRedactionSecret: '' })).rejects.toThrow('at least 16')
})

test('redacts keys even if the first transaction in a tables database fails', async () => {
  const { client, records } = await start()
  const compare = [{ key: 'app/.sessions/1f', modRevision: 0 }]
  await expect(
    client.txn({ compare, success: [{ put: 'app/users/zoe', value: '', lease: 1n }] }),
  ).rejects.toThrow('lease')
  expect(JSON.stringify(records)).toContain('app/users/\\\\#')
})

test('a read request cannot cause keys to be redacted in the audit log', async () => {
  const lines: string[] = []
  let nowMs = 0
  const { client, logged } = await start({
    environment: { ...systemEnvironment(), now: () => (nowMs += 2) },
    slowRequests: {
      requestMs: 1,
      applyMs: 1,
      warn: (fields) => void lines.push(JSON.stringify(fields)),
    },
  })
  await client.txn({ success: [{ get: 'app/users/zoe' }, { get: 'app/.catalog' }] })
  await client.get('app/tokens/zoe')
  expect(lines.join()).toContain('app/tokens/')
  expect(lines.join()).not.toContain('zoe')
  expect(await logged('app/users/zoe')).toBe('app/users/zoe')
})
