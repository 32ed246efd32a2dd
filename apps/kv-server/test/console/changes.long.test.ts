import type { EtcdClient } from '@coracle/etcd-client'
import { expect, onTestFinished, test, vi } from 'vitest'
import { streamChanges } from '../../src/console/changes.ts'
import type { Response } from '../../src/console/http.ts'

/** Starts an idle stream on a member whose linearizable reads call `read`. */
function startStream(read: () => Promise<unknown>) {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const responses = [Promise.resolve({ created: true }), new Promise(() => {})]
  const watch = { send() {}, next: () => responses.shift(), [Symbol.dispose]() {} }
  const etcd = { raw: { open: () => Promise.resolve(watch), call: read } } as unknown as EtcdClient
  const lines: string[] = []
  const response = {
    writeHead() {},
    write: (line: string) => lines.push(line),
    end: vi.fn<() => void>(),
  }
  const stream = streamChanges(
    { prefix: '', listed: '' },
    { etcd, options: {} },
    response as unknown as Response,
  )
  const wait = (ms: number) => Promise.race([stream, vi.advanceTimersByTimeAsync(ms)])
  return { lines, end: response.end, wait }
}

test('sends a heartbeat about once per second on an idle stream', async () => {
  const { lines, wait } = startStream(() => Promise.resolve())
  await wait(3_000)
  expect(lines).toEqual(Array(4).fill('{"keys":[],"changes":[]}\n'))
})

test('sends no heartbeat while the member cannot confirm that it is current', async () => {
  const read = vi.fn<() => Promise<unknown>>().mockResolvedValueOnce({})
  read.mockImplementation(
    () => new Promise((_, reject) => setTimeout(reject, 7_000, new Error('timeout'))),
  )
  const { lines, end, wait } = startStream(read)
  await wait(10_000)
  expect(lines).toHaveLength(1)
  expect(read).toHaveBeenCalledTimes(2)
  expect(end).toHaveBeenCalledOnce()
})
