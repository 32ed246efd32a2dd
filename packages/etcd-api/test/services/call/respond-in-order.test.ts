import { describe, expect, test } from 'vitest'
import { respondInOrder } from '../../../src/services/call/respond-in-order.ts'
import { FakeCall } from '../../support/fake-call.ts'

type Call = FakeCall<number, number>

const turn = (): Promise<void> =>
  new Promise((resolve) => {
    setImmediate(resolve)
  })

const numbers = (count: number): number[] => Array.from({ length: count }, (_, at) => at + 1)

describe('a stream with one response per request', () => {
  test('sends the responses in request order, not in the order of completion', async () => {
    const call: Call = new FakeCall()
    const makers: (() => void)[] = []
    respondInOrder(
      call,
      (request: number) =>
        new Promise<number>((resolve) => {
          makers.push(() => resolve(request))
        }),
    )
    call.ask(1, 2, 3)
    call.endRequests()
    for (const make of makers.toReversed()) make()
    await turn()
    expect(call.takeAll()).toEqual([1, 2, 3])
    expect(call.ended).toBeNull()
  })

  test('stops reading requests at the in-flight limit, and resumes below it', async () => {
    const call: Call = new FakeCall()
    let release = (): void => {}
    const released = new Promise<void>((resolve) => {
      release = resolve
    })
    respondInOrder(call, async (request: number) => {
      await released
      return request
    })
    let asked = 0
    for (; !call.isPaused; asked++) call.ask(asked)
    expect(asked).toBe(1_024)
    release()
    await turn()
    expect(call.isPaused).toBe(false)
    expect(call.takeAll()).toHaveLength(1_024)
  })

  test('waits for a client that reads slowly', async () => {
    const call: Call = new FakeCall()
    call.room = 4
    respondInOrder(call, async (request: number) => request)
    call.ask(...numbers(20))
    call.endRequests()
    await turn()
    expect(call.waiting).toBe(4)
    const taken: unknown[] = []
    while (call.ended === undefined) {
      taken.push(...call.takeAll())
      await turn()
    }
    expect([...taken, ...call.takeAll()]).toEqual(numbers(20))
  })

  test('sends nothing after the client disconnects', async () => {
    const call: Call = new FakeCall()
    respondInOrder(call, async (request: number) => request)
    call.ask(1)
    call.cancel()
    await turn()
    expect(call.takeAll()).toEqual([])
  })

  test('a failed request closes the stream after earlier responses have been sent', async () => {
    const call: Call = new FakeCall()
    respondInOrder(call, async (request: number) => {
      if (request > 1) throw new Error(`no ${request}`)
      return request
    })
    call.ask(1, 2, 3)
    await turn()
    expect(call.takeAll()).toEqual([1])
    expect(call.ended).toMatchObject({ message: 'etcdserver: no 2' })
  })
})
