/**
 * Tests that the leader writes to disk in parallel with its followers, even if its writes block the
 * event loop.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { existsSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { bootstrapMembership, startNode, type StateMachine } from '@coracle/raft-core'
import { fileStorage } from '@coracle/storage-file'
import { until } from '@coracle/tooling-test-support'
import { tcpTransport } from '@coracle/transport-tcp'
import { build } from 'esbuild'
import { afterEach, beforeEach, expect, test } from 'vitest'

const IDS = ['leader', 'one', 'two']
const FOLLOWERS = IDS.slice(1)
const PAUSE_MS = 5
const MOST_PAUSES = 4_000

const noState: StateMachine = {
  durableIndex: 0,
  apply: (commands) => commands,
  async *snapshot() {},
  async restore() {},
}

let directory = ''
let followers: readonly ChildProcess[] = []
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'coracle-'))
  const program = await buildFollower()
  followers = FOLLOWERS.map((id) =>
    spawn(process.execPath, [program, id, directory, IDS.join()], { stdio: 'inherit' }),
  )
})
afterEach(async () => {
  for (const follower of followers) {
    const exited = once(follower, 'exit')
    if (follower.kill('SIGKILL')) await exited
  }
  await rm(directory, { recursive: true })
})

function socketOf(id: string): string {
  return join(directory, `${id}.sock`)
}

/** Bundles the follower, because loading individual source files takes many seconds. */
async function buildFollower(): Promise<string> {
  const outfile = join(directory, 'following-node.mjs')
  await build({
    entryPoints: [fileURLToPath(new URL('../../support/following-node.ts', import.meta.url))],
    outfile,
    bundle: true,
    platform: 'node',
    target: 'node20',
    format: 'esm',
    conditions: ['@coracle/source'],
  })
  return outfile
}

function isReplicated(data: Uint8Array): boolean {
  const logs = FOLLOWERS.map((id) => join(directory, id, 'log-1'))
  return logs.every((log) => existsSync(log) && readFileSync(log).includes(Buffer.from(data)))
}

/**
 * Simulates a slow disk by blocking the event loop until both followers have the data in their Raft
 * logs.
 */
function blockUntilReplicated(data: Uint8Array): void {
  const sleeper = new Int32Array(new SharedArrayBuffer(4))
  for (let pauses = 0; pauses < MOST_PAUSES; pauses++) {
    if (isReplicated(data)) return
    Atomics.wait(sleeper, 0, 0, PAUSE_MS)
  }
  throw new Error(`no append with "${Buffer.from(data).toString()}" left before the leader's write`)
}

test('the leader sends AppendEntries to followers before writing to its own disk', async () => {
  await until(() => FOLLOWERS.every((id) => existsSync(socketOf(id))))
  await using storage = fileStorage({ location: join(directory, 'leader'), fsync: false })
  await using transport = tcpTransport({
    id: 'leader',
    cluster: 'test',
    listen: { path: socketOf('leader') },
  })
  const peers = IDS.map((id) => ({ id, address: `unix://${socketOf(id)}` }))
  await using node = await startNode({
    id: 'leader',
    membership: bootstrapMembership(peers),
    storage,
    transport,
    stateMachine: noState,
  })
  const { index } = await node.propose(Buffer.from('both are there'))
  // Wait for probing to finish, because the leader does not pipeline appends to a follower in the
  // probe state.
  await until(() => node.status().peers.every(({ matchIndex }) => matchIndex === index))

  const written: string[] = []
  const answers: Promise<unknown>[] = []
  const append = storage.append.bind(storage)
  storage.append = (batch) => {
    for (const { data } of batch.entries) {
      blockUntilReplicated(data)
      written.push(Buffer.from(data).toString())
      // Propose the next entry during the disk write. The node replicates it in the next event-loop
      // iteration.
      if (written.length < 4)
        answers.push(node.propose(Buffer.from(`${written.length + 1}`.repeat(9))))
    }
    return append(batch)
  }
  await node.propose(Buffer.from('1'.repeat(9)))
  for (const answer of answers) await answer
  expect(written).toEqual(['1', '2', '3', '4'].map((digit) => digit.repeat(9)))
})
