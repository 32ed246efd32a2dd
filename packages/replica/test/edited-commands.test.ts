/** Rolling deployments that change the source of a command without a new version. */
import { eventually } from '@coracle/test-clock'
import { describe, expect, test } from 'vitest'
import { type Context, defineMachine, type ReplicaOptions } from '../src/index.ts'
import { clusterOf } from './support.ts'

type Hall = Context<{ seats: string[] }>
type Book = (context: Hall, name: string) => boolean

describe.each([true, false])('with atomic: %s', (atomic) => {
  const withBook = (book: Book) =>
    defineMachine({
      atomic,
      initial: () => ({ seats: ['ada'] }),
      commands: {
        book,
        later: ({ timers }, name: string) => timers.set(name, 0),
        list: ({ state, timers }) => (timers.has('eve') ? null : state.seats),
      },
      onTimer: (context, name) => void book(context, name),
    })
  const oneSeat = withBook(
    ({ state }, name) => state.seats.length < 1 && state.seats.push(name) > 0,
  )
  const twoSeats = withBook(
    ({ state }, name) => state.seats.length < 2 && state.seats.push(name) > 0,
  )
  const rebuilt = withBook(({ state: s }, n) => s.seats.length < 2 && s.seats.push(n) > 0)

  async function deploy(machines: (typeof oneSeat)[], options: ReplicaOptions = {}) {
    const addresses = ['a', 'b', 'c']
    const run = clusterOf(addresses, { checkIntervalMs: 3_600_000, ...options })
    const [a, b, c] = await Promise.all(machines.map((machine, at) => run(addresses[at]!, machine)))
    return { run, a: a!, b: b!, c: c! }
  }

  test.each([
    ['rejects', [oneSeat, oneSeat, twoSeats], false, ['ada']],
    ['accepts', [twoSeats, twoSeats, oneSeat], true, ['ada', 'eve']],
  ])('a caller in the minority learns that the majority %s its call', async (_, all, is, seats) => {
    const { c } = await deploy(all)
    expect(await c.commands.book('eve')).toBe(is)
    expect(await c.read((state) => state.seats)).toEqual(seats)
  })

  test('an unchanged command does not return the effects of an edited command', async () => {
    const { a, c } = await deploy([oneSeat, oneSeat, twoSeats])
    await a.commands.book('eve')
    expect(await c.commands.list()).toEqual(['ada'])
  })

  test('a command does not return the effects of a timer that only its replica has', async () => {
    const { c } = await deploy([oneSeat, oneSeat, twoSeats])
    await c.commands.later('eve')
    expect(await eventually(async () => (await c.commands.list())!.join())).toBe('ada')
  })

  test('two members that disagree return the same result while the third is down', async () => {
    const { a, b, c } = await deploy([oneSeat, oneSeat, twoSeats])
    await b.close()
    const book = ({ commands }: typeof a) => commands.book('eve', { idempotencyKey: 'eve' })
    const [first, second] = await Promise.all([book(a), book(c)])
    expect([second, await c.read(({ seats }) => seats.includes('eve'))]).toEqual([first, first])
  })

  test("onDivergence: 'stop' does not acknowledge a result of the minority", async () => {
    const { c } = await deploy([oneSeat, oneSeat, twoSeats], { onDivergence: 'stop' })
    await expect(c.commands.book('eve')).rejects.toMatchObject({ code: 'OUTCOME_UNKNOWN' })
  })

  test('a rebuilt command serves during its rollout, and needs no checks afterwards', async () => {
    const { run, a, b, c } = await deploy([twoSeats, twoSeats, rebuilt])
    const results = await Promise.all([a, b, c].map(({ commands }) => commands.book('eve')))
    expect(results.filter(Boolean)).toHaveLength(1)
    await run('a', rebuilt)
    await run('b', rebuilt)
    await c.commands.book('bob')
    const before = c.status().appliedIndex
    for (let call = 0; call < 10; call++) await c.commands.book('bob')
    // A check would add at least three entries to each call.
    expect(c.status().appliedIndex - before).toBeLessThan(30)
    expect(run.logged('diverged')).toEqual([])
  })
})
