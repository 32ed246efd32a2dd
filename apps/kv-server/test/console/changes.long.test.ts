import type { EtcdClient } from '@coracle/etcd-client'
import { expect, onTestFinished, test, vi } from 'vitest'
import { streamChanges } from '../../src/console/changes.ts'
import type { Response } from '../../src/console/http.ts'

test('sends heartbeats on an idle stream to prevent proxy timeouts', async () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const responses = [Promise.resolve({ created: true }), new Promise(() => {})]
  const watch = { send() {}, next: () => responses.shift(), [Symbol.dispose]() {} }
  const etcd = { raw: { open: () => Promise.resolve(watch) } } as unknown as EtcdClient
  const lines: string[] = []
  const response = { writeHead() {}, write: (line: string) => lines.push(line) }
  await Promise.race([
    streamChanges(
      { prefix: '', listed: '' },
      { etcd, options: {} },
      response as unknown as Response,
    ),
    vi.advanceTimersByTimeAsync(59_000),
  ])
  expect(lines).toEqual(Array(4).fill('{"keys":[],"changes":[]}\n'))
})
