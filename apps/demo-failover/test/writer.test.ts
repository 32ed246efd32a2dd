import type { EtcdClient } from '@coracle/etcd-client'
import { expect, test } from 'vitest'
import { createWriter } from '../src/writer.ts'

function member(put: (key: string) => Promise<number>): EtcdClient {
  return { put } as unknown as EtcdClient
}

test('only acknowledged writes are recorded', async () => {
  const refused = Promise.reject(new Error('no leader'))
  refused.catch(() => {})
  let isDown = true
  const tried: string[] = []
  const first = member((key) => {
    tried.push(key)
    return isDown ? refused : Promise.resolve(2)
  })
  const second = member(() => {
    isDown = false
    expect(writer.acknowledged.size).toBe(0)
    return refused
  })
  const writer = createWriter([first, second])
  await writer.put('a', '1')
  expect([...writer.acknowledged]).toEqual([['a', '1']])
  expect(tried).toEqual(['a', 'a'])
  expect(writer.retries).toBe(2)
})
