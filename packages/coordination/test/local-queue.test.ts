import { Code } from '@coracle/etcd-client'
import { expect, test } from 'vitest'
import { LocalQueue } from '../src/local-queue.ts'

test('rejects new waiters while the queue is full', async () => {
  const queue = new LocalQueue(1)
  const first = queue.wait('a', { signature: '' })
  await expect(queue.wait('a', { signature: '' })).rejects.toMatchObject({
    code: Code.RESOURCE_EXHAUSTED,
  })
  queue.admitNext()
  const third = queue.wait('a', { signature: '' })
  expect([queue.admitNext(), queue.admitNext()]).toEqual([true, false])
  await Promise.all([first, third])
})
