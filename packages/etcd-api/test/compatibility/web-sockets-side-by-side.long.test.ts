import { isEtcdAtLeast, isInstalled } from '@coracle/tooling-test-support'
import { expect, onTestFinished, test } from 'vitest'
import { startHarness } from '../support/harness.ts'
import { base64 } from '../support/http-client.ts'
import { startRealEtcd } from '../support/real-etcd.ts'
import { webSocket } from '../support/web-socket-client.ts'

test.runIf(isInstalled('etcd'))("WebSocket responses match etcd's", async () => {
  await using harness = await startHarness()
  const etcd = await startRealEtcd()
  // Unlike `await using`, this hook also runs after a test timeout.
  onTestFinished(async () => etcd[Symbol.asyncDispose]())
  // etcd 3.6 and later cannot serve unary calls over a WebSocket, because they wait for the request
  // body to end.
  const isStreamsOnly = isEtcdAtLeast('etcd', '3.6')
  const questions: readonly (readonly [path: string, ...messages: string[]])[] = [
    [
      '/v3/watch',
      JSON.stringify({ create_request: { key: base64('w') } }),
      '{"cancel_request":{"watch_id":0}}',
    ],
    ['/v3/watch', '{"create_request":', `{"key":"${base64('a')}"}}`],
    ['/v3/lease/keepalive', '{"ID":"1"}'],
    ['/v3/kv/range', JSON.stringify({ key: base64('absent') })],
    ['/v3/kv/range', '{}'],
  ]
  for (const [path, ...messages] of questions) {
    if (isStreamsOnly && path === '/v3/kv/range') continue
    const said = async (address: string): Promise<unknown[]> => {
      using socket = await webSocket(address, path)
      const answers: unknown[] = []
      for (const message of messages) {
        socket.send(message)
        // An incomplete request gets no response.
        if (message.endsWith('}')) answers.push(withoutIds(await socket.next()))
      }
      return answers
    }
    expect(await said(harness.address), path).toEqual(await said(etcd.address))
  }
})

function withoutIds(answer: object): unknown {
  return JSON.parse(JSON.stringify(answer), (name, value: unknown) =>
    name === 'header' ? Object.keys(value as object) : value,
  )
}
