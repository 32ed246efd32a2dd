/** A joining member has no data, so it reports its status but cannot list the members. */
import { codecOf } from '@coracle/etcd-protocol'
import { once } from 'node:events'
import { createServer } from 'node:http2'
import type { AddressInfo } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { runInProcess } from './in-process.ts'

/** Fails every request except for the report. The error is not retried, to avoid waiting for a timeout. */
async function startMember(raftAppliedIndex: number): Promise<string> {
  const report = codecOf('coracle.ReportResponse').encode({
    version: '0.9.0',
    status: { header: { member_id: 0xab }, raftAppliedIndex },
  })
  const grpc = { 'content-type': 'application/grpc' }
  const server = createServer().on('stream', (stream, headers) => {
    stream.on('error', () => {}).resume()
    if (headers[':path'] !== '/coracle.Inspection/Report')
      return stream.respond(
        { ...grpc, 'grpc-status': '9', 'grpc-message': 'no member list' },
        { endStream: true },
      )
    stream.respond(grpc, { waitForTrailers: true })
    stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }))
    stream.end(Buffer.concat([Uint8Array.of(0, 0, 0, 0, report.length), report]))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

test('status reports a member without data if the member list is unavailable', async () => {
  const endpoint = await startMember(0)
  const { code, stdout } = await runInProcess(['status', `--endpoints=${endpoint}`])
  expect(stdout).toMatch(new RegExp(`ab \\| ${endpoint} \\| no leader \\| +0.9.0`))
  expect(stdout).toContain('CRITICAL: Member ab has not received any data')
  expect(code).toBe(1)
})

test('status fails with the original error if a member with data does not list the members', async () => {
  const ended = await runInProcess(['status', `--endpoints=${await startMember(1)}`])
  expect(ended).toMatchObject({
    code: 1,
    stdout: '',
    stderr: expect.stringContaining('no member list'),
  })
})
