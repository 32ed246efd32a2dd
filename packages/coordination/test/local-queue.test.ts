import { Code } from '@coracle/etcd-client'
import { expect, test } from 'vitest'
import { LocalQueue } from '../src/local-queue.ts'

test('rejects new waiters while the queue is full', async () => {
  const queue = new LocalQueue(1)
  const first = queue.wait('a', { terms: '' })
  await expect(queue.wait('a', { terms: '' })).rejects.toMatchObject({
    code: Code.RESOURCE_EXHAUSTED,
  })
  queue.admitNext()
  const third = queue.wait('a', { terms: '' })
  expect([queue.admitNext(), queue.admitNext()]).toEqual([true, false])
  await Promise.all([first, third])
})
