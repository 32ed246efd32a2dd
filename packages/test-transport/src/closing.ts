import { setImmediate } from 'node:timers/promises'
import type { Closable, Transport } from '@coracle/raft-core'
import { freePorts } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import type { TestOptions } from './nodes.ts'

const HANDLERS = { onMessage() {}, async onSnapshot() {}, onUnreachable() {} }

export function testClosing(create: (options: TestOptions) => Transport & Closable): void {
  test.each([1, 2])('close ends a pending start, and frees its %i port(s)', async (count) => {
    const listen = (await freePorts(count)).map((port) => ({ host: 'localhost', port }))
    // Each round closes one event-loop iteration later, until the start completes first.
    for (let iterations = 0; ; iterations++) {
      let hasStarted = false
      const transport = create({ id: 'a', cluster: 'test', listen })
      const starting = transport.start(HANDLERS).then(
        () => void (hasStarted = true),
        (error: unknown) => error,
      )
      for (let waited = 0; waited < iterations; waited++) await setImmediate()
      const outcome = hasStarted ? undefined : expect.objectContaining({ code: 'STOPPED' })
      await transport.close()
      // A port that the previous round left open would cause EADDRINUSE.
      expect(await starting).toEqual(outcome)
      if (hasStarted) return
    }
  })
}
