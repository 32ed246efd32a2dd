/** Tests that the suites detect transports that get an optional member or argument wrong. */
import {
  type Message,
  type TransportHandlers,
  wrapHandlers,
  wrapTransport,
} from '@coracle/raft-core'
import { networkTransportConformance } from '@coracle/raft-core/conformance'
import { vacantAddress, vacantPath } from '@coracle/test-transport'
import { certify } from '@coracle/tooling-test-support/certificates'
import { existsSync } from 'node:fs'
import { captureWarnings } from '@coracle/tooling-test-support/warnings'
import { expect, test } from 'vitest'
import { type TcpTransport, tcpTransport } from '../src/index.ts'

type Overrides = (inner: TcpTransport) => Partial<TcpTransport>

async function runSuite(title: RegExp, overrides: Overrides): Promise<void> {
  const bodies: (() => Promise<void>)[] = []
  networkTransportConformance({
    verifiesCallers: true,
    test: (name, body) => title.test(name) && bodies.push(body),
    open(options) {
      const inner = tcpTransport({ maxMessageBytes: 1 << 20, ...options })
      return wrapTransport(inner, overrides(inner))
    },
    vacantAddress,
    vacantPath,
    isThere: existsSync,
    certify,
  })
  for (const body of bodies) await body()
}

function handling(change: (handlers: TransportHandlers) => Partial<TransportHandlers>): Overrides {
  return (inner) => ({ start: (handlers) => inner.start(wrapHandlers(handlers, change(handlers))) })
}

/** Swaps each pair of messages with log entries. */
function swapping(handlers: TransportHandlers): Partial<TransportHandlers> {
  let held: Message | undefined
  return {
    onMessage(message) {
      if (message.type !== 'append-entries') return handlers.onMessage(message)
      if (held === undefined) return void (held = message)
      for (const each of [message, held]) handlers.onMessage(each)
      held = undefined
    },
  }
}

test.for<[bug: string, title: RegExp, error: RegExp, overrides: Overrides]>([
  ['a wrong nodeId', /^nodeId/, /nodeId/, () => ({ nodeId: 'a' })],
  [
    'a maxMessageBytes that is too high',
    /largest command/,
    /delivered/,
    () => ({ maxMessageBytes: 2 << 20 }),
  ],
  [
    'a maxMessageBytes that ignores the option',
    /reports the max/,
    /is 1048576/,
    () => ({ maxMessageBytes: 1 << 20 }),
  ],
  [
    'an onUp call for a stopped peer',
    /^reportsPeerStatus/,
    /stopped peer/,
    handling((handlers) => ({ onUp: () => handlers.onUp?.('c') })),
  ],
  [
    'a dropped list of untrusted peers',
    /untrusted peer does not/,
    /was delivered/,
    (inner) => ({ setPeers: (peers) => inner.setPeers(peers) }),
  ],
  ['reordering within a channel', /^with acceptsReordering/, /reordered/, handling(swapping)],
  [
    'reordering that the handlers do not accept',
    /every type of message/,
    /append-entries messages/,
    handling(swapping),
  ],
])('the suite detects %s', async ([, title, error, overrides]) => {
  // With too high a limit, the suite sends a message that the transport drops.
  using _ = captureWarnings(/exceeds the limit of 1048576/)
  await expect(runSuite(title, overrides)).rejects.toThrow(error)
})
