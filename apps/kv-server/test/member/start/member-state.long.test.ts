/** Tests the behaviour of a member whose state is out of date. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Writable } from 'node:stream'
import type { Transport } from '@coracle/raft-core'
import { memoryStorage } from '@coracle/storage-memory'
import { flagsOf, planCluster } from '@coracle/tooling-processes'
import { until } from '@coracle/tooling-test-support'
import { memoryNetwork } from '@coracle/transport-memory'
import { expect, onTestFinished, test } from 'vitest'
import { explain } from '../../../src/base/log/explain.ts'
import { createLog } from '../../../src/base/log/log.ts'
import { resolveConfig } from '../../../src/member/config/config.ts'
import { parseCommandLine } from '../../../src/member/flags/parse.ts'
import { startServer } from '../../../src/member/start/server.ts'
import { openState } from '../../../src/member/start/state.ts'
import { directClient } from '../../support/direct-client.ts'

const log = createLog('fatal', new Writable({ write: (_chunk, _encoding, done) => done() }))

/** Starts three members that drop forwarded proposals while `losesProposals` returns true. */
async function startMembers(losesProposals: () => boolean) {
  const directory = await mkdtemp(join(tmpdir(), 'coracle-state-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  const plan = await planCluster(directory, { flags: ['--heartbeat-interval=50'] })
  const network = memoryNetwork()
  const start = async (member: (typeof plan.members)[number]) => {
    const line = parseCommandLine(flagsOf(plan, member), {})
    if (line.type !== 'run') throw new Error(line.type)
    const config = resolveConfig(line.settings)
    const transport: Transport = network.transport(config.member.nodeId)
    const send = transport.send.bind(transport)
    transport.send = (message) => {
      if (message.type !== 'propose' || !losesProposals()) send(message)
    }
    const state = openState(config)
    const parts = { storage: memoryStorage(), transport, stateMachine: state.stateMachine, log }
    const server = await startServer(config, parts)
    const client = directClient(`127.0.0.1:${member.clientPort}`)
    onTestFinished(async () => {
      for (const each of [client, server, state, transport]) await each[Symbol.asyncDispose]()
    })
    return { server, client }
  }
  return Promise.all(plan.members.map(start))
}

test('a member reports that it is catching up until its first proposal is applied', async () => {
  let losesProposals = true
  const members = await startMembers(() => losesProposals)
  await until(() => members.every(({ server }) => server.node.status().leader !== null))
  const { server, client } = members.find((each) => each.server.node.status().role !== 'leader')!
  expect((await client.status()).errors).toEqual([expect.stringContaining('catching up')])
  losesProposals = false
  await server.ready
  expect((await client.status()).errors).toEqual([])
})

test('a member stops if its Raft log contains a command from a newer release', async () => {
  const members = await startMembers(() => false)
  await Promise.all(members.map(({ server }) => server.ready))
  const { node } = members.find(({ server }) => server.node.status().role === 'leader')!.server
  await expect(node.propose(Uint8Array.of(1, 200))).rejects.toMatchObject({ code: 'STOPPED' })
  expect(explain(await node.stopped)).toMatch(/later release .* upgrade this member/)
})
