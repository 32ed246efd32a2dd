/** Tests that stop a node while log entries are queued and in flight. */
import { check, checkEqual } from './check.ts'
import { type Cluster, type ClusterTest, eventually } from './transport-cluster.ts'
import { appendEntries, isAscending } from './transport-messages.ts'

const BURST_MESSAGES = 8

export function loadTests(
  test: ClusterTest,
  { reportsDown = false }: { readonly reportsDown?: boolean },
): void {
  for (const [fault, id, keepsAddress] of [
    ['the sender restarts', 'a', true],
    ['the receiver restarts', 'b', true],
    ['the receiver changes its address', 'b', false],
  ] as const)
    test(`messages arrive intact and in order if ${fault} under load`, async (cluster) => {
      const template = appendEntries(cluster.a.transport, [20_000])
      let round = 0
      const sendBurst = (): void => {
        for (let sent = 0; sent < BURST_MESSAGES; sent++)
          cluster.a.transport.send({ ...template, round: ++round })
      }
      const sendUntil = (what: string, holds: () => boolean): Promise<void> =>
        eventually(what, () => {
          sendBurst()
          return holds()
        })

      await sendUntil('b receives entries', () => roundsAtB(cluster).length > 0)
      await cluster.member(id).transport[Symbol.asyncDispose]()
      const { down } = cluster.member(id === 'a' ? 'b' : 'a')
      if (reportsDown) await sendUntil(`${id} is reported as down`, () => down.includes(id))
      await cluster.start(id, keepsAddress ? cluster.address(id) : undefined)
      cluster.updatePeers()
      const before = round
      await sendUntil('b receives new entries', () => (roundsAtB(cluster).at(-1) ?? 0) > before)

      const rounds = roundsAtB(cluster)
      check(isAscending(rounds), 'messages were reordered or duplicated')
      const expected = rounds.map((each) => ({ ...template, round: each }))
      checkEqual(cluster.b.received, expected, 'the messages')
    })
}

function roundsAtB({ b }: Cluster): number[] {
  return b.received.flatMap((message) => (message.type === 'append-entries' ? message.round : []))
}
