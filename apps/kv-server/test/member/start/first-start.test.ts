/** Tests that only a newer response or an operator removes a peer's report of a cluster. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type RaftNode, systemEnvironment } from '@coracle/raft-core'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { createLog } from '../../../src/base/log/log.ts'
import { resolveConfig, type ServerConfig } from '../../../src/member/config/config.ts'
import { parseCommandLine } from '../../../src/member/flags/parse.ts'
import { autoJoin } from '../../../src/member/peers/auto-join.ts'
import { bootstrapOrJoin } from '../../../src/member/peers/joining.ts'
import { type ClusterView, hashClusterToken } from '../../../src/member/peers/protocol.ts'
import { toInitialMembership } from '../../../src/member/peers/addresses.ts'
import { untilStopped } from '../../../src/member/start/lifecycle.ts'
import { startupContext } from '../../support/startup.ts'

const [A, B, C] = ['http://localhost:2380', 'http://b:2380', 'http://c:2380']
type Round = Readonly<Record<string, ClusterView>>

let config: ServerConfig
beforeEach(async () => {
  const dataDir = await mkdtemp(join(tmpdir(), 'coracle-test-'))
  const flags = ['--name=a', `--data-dir=${dataDir}`, `--initial-cluster=a=${A},b=${B},c=${C}`]
  const line = parseCommandLine(flags, {})
  if (line.type === 'run') config = resolveConfig(line.settings)
})
afterEach(() => rm(config.dataDir, { recursive: true }))

function viewOf(clusterId: string, clientUrls: readonly string[], token = 'old'): ClusterView {
  const members = [{ id: 'b', name: 'b', peerUrls: [B], clientUrls, isLearner: false }]
  return { format: 1, clusterId, tokenHash: hashClusterToken(token), members, removed: [] }
}
const OLD = viewOf('1', [B])
const REBUILT = viewOf('2', [])

/** Runs one process. Peers respond as in one round per attempt. Stops it after the last round. */
async function run(decide: typeof autoJoin, ...rounds: Round[]): Promise<string> {
  const stop = new AbortController()
  const lines: string[] = []
  const context = startupContext({
    signal: stop.signal,
    log: createLog('warn', { write: (line) => lines.push(line) }),
    environment: {
      ...systemEnvironment(),
      after(_ms, callback) {
        rounds.shift()
        queueMicrotask(rounds.length === 0 ? () => stop.abort() : callback)
        return () => {}
      },
    },
    peerClient: {
      fetchView: async ([url = '']) =>
        rounds[0]?.[url] ?? Promise.reject(new Error(`${url}: getaddrinfo EAI_AGAIN`)),
      forward: async () => ({ code: 2, message: 'tried to join' }),
    },
  })
  try {
    await decide(config, context)
    return 'proceeds'
  } catch (error) {
    return stop.signal.aborted ? `waits: ${lines.at(-1)}` : `exits: ${String(error)}`
  }
}

describe.each([bootstrapOrJoin, autoJoin].map((each) => [each.name, each] as const))(
  '%s',
  (_name, decide) => {
    test('bootstraps once every conflicting peer has responded without data', async () => {
      const rounds = [
        { [B]: OLD, [C]: OLD },
        { [B]: REBUILT, [C]: OLD },
      ]
      expect(await run(decide, ...rounds)).toMatch(/^waits: .*restart each of/)
      expect(await run(decide, ...rounds, { [C]: REBUILT })).toBe('proceeds')
    })

    test('waits for an unresponsive peer across restarts, until the operator confirms', async () => {
      const advice = /^waits: .*earlier responses from http:\/\/b:2380\. .* delete (\S+),/
      expect(await run(decide, { [B]: OLD }, {}, { [C]: REBUILT })).toMatch(advice)
      const [, file = ''] = advice.exec(await run(decide, { [C]: REBUILT })) ?? []
      await rm(file)
      expect(await run(decide, { [C]: REBUILT })).toBe('proceeds')
    })

    test('ignores a peer that the operator removed from --initial-cluster', async () => {
      await run(decide, { [B]: OLD })
      config = {
        ...config,
        initialMembers: config.initialMembers.filter(({ name }) => name !== 'b'),
      }
      expect(await run(decide, {})).toBe('proceeds')
    })
  },
)

test('a member that has run before does not bootstrap after its witness stops', async () => {
  const members = OLD.members.map((each) => ({ ...each, id: config.member.nodeId }))
  expect(await run(bootstrapOrJoin, { [B]: { ...OLD, members } })).toMatch(/^exits/)
  expect(await run(bootstrapOrJoin, {})).toMatch(/^waits: .*has already been bootstrapped/)
})

test('a replacement joins although a lagging peer still lists the removed member', async () => {
  config = { ...config, isNewCluster: false }
  const memberAt = (url: string, id: string, clientUrls = [url]) => ({
    id,
    name: id,
    peerUrls: [url],
    clientUrls,
    isLearner: false,
  })
  const others = [memberAt(B, 'b'), memberAt(C, 'c')]
  const lagging = { ...OLD, members: [memberAt(A, 'a1'), ...others] }
  const current = { ...OLD, members: [memberAt(A, 'a2', []), ...others], removed: ['a1'] }
  expect(await run(bootstrapOrJoin, { [B]: lagging, [C]: current })).toBe('proceeds')
  expect(await run(bootstrapOrJoin, { [B]: lagging, [C]: lagging })).toMatch(/a1 has already been/)
})

test('--auto-join does not choose between two clusters when one becomes unresponsive', async () => {
  const own = viewOf('3', [C], config.clusterToken)
  expect(await run(autoJoin, { [B]: OLD, [C]: own }, { [C]: own })).toMatch(
    /^waits: .*different clusters.*http:\/\/b:2380: getaddrinfo EAI_AGAIN/,
  )
  expect(await run(autoJoin, { [B]: REBUILT, [C]: own })).toContain('tried to join')
})

test('a new member leaves a conflicting restored cluster to the bootstrap check', async () => {
  const watch: typeof autoJoin = async (_config, context) => {
    const membership = toInitialMembership(config.initialMembers)
    const status = () => ({ id: config.member.nodeId, leader: null, lastIndex: 1, membership })
    const node = { status, stopped: new Promise(() => {}) } as RaftNode
    await untilStopped({ node, bootstrapFailure: Promise.resolve(null) }, config, context)
    return config
  }
  const restored = (view: ClusterView): Round => {
    const members = view.members.map((each) => ({ ...each, peerUrls: [A] }))
    return { [B]: { ...view, members, origin: 'x' }, [C]: { ...view, members, origin: 'x' } }
  }
  expect(await run(watch, {}, restored(REBUILT))).toMatch(/^exits: .*restore all members/)
  expect(await run(watch, {}, restored(OLD))).toBe('proceeds')
})
