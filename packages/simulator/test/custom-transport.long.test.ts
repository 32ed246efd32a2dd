import type { Message, Transport } from '@coracle/raft-core'
import { memoryNetwork } from '@coracle/transport-memory'
import { describe, expect, test } from 'vitest'
import { simulate, type TestedNetwork, type TransportWorld } from '../src/index.ts'

/** The first violation and its seed; null if there is none. */
async function firstViolation(
  transport: (world: TransportWorld) => TestedNetwork,
): Promise<{ seed: number; property: string; why: string } | null> {
  for (let seed = 1; seed <= 20; seed++) {
    const { violation } = await simulate({ seed, transport, traceLines: 0 })
    if (violation !== null) return { seed, ...violation }
  }
  return null
}

/** A memory network that replaces each message by the result of `deliver`. */
function altered(
  { environment }: TransportWorld,
  deliver: (message: Message) => readonly Message[],
): TestedNetwork {
  const network = memoryNetwork({ environment })
  return {
    transport(id) {
      const inner = network.transport(id)
      const transport: Transport = {
        start: (handlers) =>
          inner.start({
            ...handlers,
            onMessage: (message) => deliver(message).forEach(handlers.onMessage),
          }),
        setPeers: (peers) => inner.setPeers(peers),
        send: (message) => inner.send(message),
        sendSnapshot: (message, open, options) => inner.sendSnapshot(message, open, options),
        [Symbol.asyncDispose]: () => inner[Symbol.asyncDispose](),
      }
      return transport
    },
    cut: (from, to, options) => network.cut(from, to, options),
    heal: () => network.heal(),
    lose: (probability) => network.lose(probability),
    delay: (delay) => network.delay(delay),
  }
}

/** Alters one message in a hundred. */
function seldom(
  deliver: (message: Message) => readonly Message[],
): (message: Message) => readonly Message[] {
  let count = 0
  return (message) => (++count % 100 === 0 ? deliver(message) : [message])
}

const BREACH = { property: 'transport contract' }

describe('a custom transport', () => {
  test('fails the simulation if it delivers a message to the wrong node', async () => {
    const found = await firstViolation((world) =>
      altered(
        world,
        seldom((message) => [{ ...message, to: 'z' }]),
      ),
    )
    expect(found).toMatchObject({
      ...BREACH,
      why: expect.stringMatching(/^[a-z]+ received .* to z$/),
    })
  })

  test('fails the simulation if it duplicates messages', async () => {
    const found = await firstViolation((world) =>
      altered(
        world,
        seldom((message) => [message, message]),
      ),
    )
    expect(found).toMatchObject(BREACH)
  })

  test('fails the simulation if it reorders messages', async () => {
    const held: Message[] = []
    const found = await firstViolation((world) =>
      altered(world, (message) => {
        if (message.type === 'heartbeat') return [message, ...held.splice(0).filter(isFor(message))]
        if (held.length < 1) held.push(message)
        return held.includes(message) ? [] : [message]
      }),
    )
    expect(found).toMatchObject(BREACH)
  })

  test('fails the simulation if it alters messages', async () => {
    const found = await firstViolation((world) =>
      altered(
        world,
        seldom((message) => [{ ...message, term: message.term + 1 }]),
      ),
    )
    expect(found).toMatchObject(BREACH)
  })
})

function isFor({ from, to }: Message): (message: Message) => boolean {
  return (message) => message.from === from && message.to === to
}
