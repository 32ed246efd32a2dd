import { eventually, until, virtualWorld } from '@coracle/test-clock'
import { expect, test } from 'vitest'
import { findLeader, type Machine, startAll, startFleet, votersAt } from './machines.ts'
import { COMMAND, counter } from './support.ts'

test('a voter with a hung disk is reported as not ready and replaced by a learner', async () => {
  const [a, b, c, d] = (await startFleet({ replaceAfterMs: 10_000 })).machines
  await d.start()
  const leader = await findLeader([a, b, c])
  const stuck = leader === a ? b : a
  let resume = (): void => {}
  stuck.sync = new Promise((resolve) => (resume = resolve))
  try {
    await leader.member.node.propose(COMMAND)
    await until('it is not ready', () => !stuck.member.health().isReady)
    await until('it has logged that', () => /disk is unresponsive/.test(stuck.warnings))
    const warnings = [
      expect.stringMatching(/^the voter .* responds, but is not storing log entries/),
    ]
    await eventually(() => expect(leader.member.health()).toMatchObject({ tolerance: 0, warnings }))
    await until('it is replaced', () => !votersAt(leader).includes(stuck.address))
  } finally {
    resume()
  }
  await until('it votes again', () => votersAt(leader) === 'abc' && stuck.member.health().isReady)
})

test('a leader whose state machine hangs reports the problem and is replaced', async () => {
  const [a, b, c] = (await startFleet()).machines
  let resume = (): void => {}
  const hung = new Promise<void>((resolve) => (resume = resolve))
  let isHung = false
  const inner = counter()
  const apply: typeof inner.apply = (commands) =>
    isHung ? hung.then(() => inner.apply(commands)) : inner.apply(commands)
  await a.member.close()
  const options = { stateMachine: { ...inner, apply }, leaderPriority: 5 }
  await a.start(options)
  await until('it leads', () => a.member.node.status().role === 'leader')
  isHung = true
  try {
    await b.member.node.propose(COMMAND)
    await until('it is replaced', () =>
      [b, c].some(({ member }) => member.node.status().role === 'leader'),
    )
    const warnings = [expect.stringContaining('is not applying committed entries')]
    await eventually(() => expect(a.member.health()).toMatchObject({ isReady: false, warnings }))
    expect(a.warnings).toContain('is not applying committed entries')
  } finally {
    resume()
  }
  await until('it is ready', () => a.member.health().isReady)
})

test('the leader reports not ready while disk writes hang on a majority of voters', async () => {
  const [a, b, c] = (await startFleet()).machines
  const leader = await findLeader([a, b, c])
  let resume = (): void => {}
  const hung = new Promise<void>((resolve) => (resume = resolve))
  for (const machine of [a, b, c]) if (machine !== leader) machine.sync = hung
  const proposed = leader.member.node.propose(COMMAND)
  await until('it is not ready', () => !leader.member.health().isReady).finally(resume)
  await proposed
  expect(leader.member.health().isReady).toBe(true)
})

test('a member reports not ready if it receives heartbeats but no log entries', async () => {
  const { machines, transports } = await startFleet()
  const [a, , , d] = machines
  await d.start()
  const mend = transports.intercept((message) =>
    message.to === d.member.node.id && message.type === 'append-entries' ? null : message,
  )
  await a.member.node.propose(COMMAND)
  const warnings = [expect.stringContaining('cannot serve reads')]
  await eventually(() => expect(d.member.health()).toMatchObject({ isReady: false, warnings }))
  mend()
  await until('it is ready', () => d.member.health().isReady)
})

test('an unresponsive learner is removed after removeAfterMs even if the leader changes', async () => {
  const [a, b, c, d] = (await startFleet({ removeAfterMs: 45_000 })).machines
  await (await d.start()).close()
  const listed = () => a.member.health().members.length
  for (const expected of [4, 4, 4, 4, 3]) {
    const leader = await findLeader([a, b, c])
    await leader.member.close()
    await leader.start()
    await virtualWorld().clock.sleep(10_000)
    expect(listed()).toBe(expected)
  }
})

test('voters are spread across zones so that the cluster tolerates a zone failure', async () => {
  const [a, b, c, d, e] = (await startFleet({ zone: 'north' })).machines
  const healthOf = async ({ member }: Machine) => await member.fetchHealth()
  const warnings = [expect.stringContaining('the loss of the zone north would stop')]
  await eventually(async () => expect(await healthOf(a)).toMatchObject({ tolerance: 0, warnings }))
  await startAll([d], { zone: 'south' })
  await startAll([e], { zone: 'west' })
  await eventually(async () =>
    expect(await healthOf(a)).toMatchObject({ tolerance: 1, warnings: [] }),
  )
  expect(votersAt(await findLeader([a, b, c, d, e]))).toMatch(/^[abc]de$/)
})

test('a learner starts even if request latency exceeds the election timeout', async () => {
  const { machines, network } = await startFleet()
  const distant: typeof network = {
    attach(endpoint) {
      const port = network.attach(endpoint)
      return {
        ...port,
        request: (address, request) =>
          virtualWorld()
            .clock.sleep(1_500)
            .then(() => port.request(address, request)),
      }
    },
  }
  const member = await machines[3].start({ network: distant })
  expect(await member.fetchHealth()).toMatchObject({ isReady: true, tolerance: 1 })
})
