/** In-memory databases and a fixture that covers every record type. */
import { type AuthRequest, encodeCommand, type KvStateMachine } from '@coracle/kv-state-machine'
import type { EtcdDatabaseFile } from '../../src/database/read-database.ts'
import { text } from './harness.ts'

export function inMemory(bytes: Uint8Array): EtcdDatabaseFile {
  return {
    sizeBytes: bytes.length,
    source: {
      async read(buffer, offset, length, position) {
        const some = bytes.subarray(position, position + length)
        buffer.set(some, offset)
        return { bytesRead: some.length }
      },
    },
  }
}

type Command = Parameters<typeof encodeCommand>[0]

/** Builds a put, for use as a command or inside a transaction. */
export function put(key: string, value: string, lease = 0n): Extract<Command, { type: 'put' }> {
  const request = { key: text(key), value: text(value), lease }
  return { type: 'put', request } as const
}

function deletion(key: string) {
  const request = { key: text(key) }
  return { type: 'delete-range', request } as const
}

function auth(request: AuthRequest) {
  return { type: 'auth', request } as const
}

const READ = { type: 'read', key: text('key/'), rangeEnd: text('key0') } as const
/** A hash of the password `secret`. */
const PASSWORD = '$2a$04$K1DyWtWk1cFvHaqPIBmjNuZK1Fi8Wph3qPeHOWSJ3RKVGsQdEeJ7C'

/**
 * Populates the store with partly compacted history, leases, users, roles and an alarm.
 * Authentication stays disabled.
 */
export function fillWithEverything(stateMachine: KvStateMachine): void {
  const rewritten = Array.from({ length: 40 }, (_, i) => put(`key/${i % 7}`, `value ${i}`))
  const commands: readonly Command[] = [
    { type: 'lease-grant', request: { id: 12_345n, ttl: 600 } },
    { type: 'lease-grant', request: { id: -7n, ttl: 900 } },
    ...rewritten,
    deletion('key/3'),
    { type: 'compact', request: { revision: 30 } },
    put('leased', 'x', -7n),
    put('long', 'long '.repeat(5_000)),
    {
      type: 'txn',
      request: { compare: [], success: [put('a', ''), deletion('key/4')], failure: [] },
    },
    auth({ type: 'user-add', user: 'root', passwordHash: PASSWORD, noPassword: false }),
    auth({ type: 'user-add', user: 'certified', passwordHash: '', noPassword: true }),
    auth({ type: 'role-add', role: 'root' }),
    auth({ type: 'role-add', role: 'reader' }),
    auth({ type: 'role-grant-permission', role: 'reader', permission: READ }),
    auth({ type: 'user-grant-role', user: 'root', role: 'root' }),
    { type: 'alarm', request: { action: 'raise', alarm: { memberId: 'a', type: 'no-space' } } },
  ]
  let index = 0
  for (const command of commands) {
    index += 1
    const [result] = stateMachine.apply([{ term: 1, index, data: encodeCommand(command) }])
    if (result?.type === 'failure') throw new Error(`${command.type}: ${result.code}`)
  }
}
