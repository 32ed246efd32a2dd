import { expect, test } from 'vitest'
import { crc32c } from '../src/bytes/crc32c.ts'
import { COMPACTION_NOTE_ID, FROM_ETCD, MIGRATION_RECORDS } from '../src/cluster/record-codec.ts'
import { kvStateMachine, type KvStateMachine, type MemberAttributes } from '../src/index.ts'
import { isFromEtcd } from '../src/migration/from-etcd.ts'
import { encodeFollowCommand, encodeMigrationCommand } from '../src/migration/migration-codec.ts'
import { isFollowing, migrationOf } from '../src/migration/migration-state.ts'
import { apply } from './requests.ts'

const MEMBER = { id: 'g', name: 'one', clientUrls: ['http://one'] }
const TIMESTAMP = { id: COMPACTION_NOTE_ID, name: '{"revision":1,"at":5}', clientUrls: [] }

function publish(machine: KvStateMachine, request: MemberAttributes): void {
  apply(machine, { type: 'publish-member', request })
}

function applyEncoded(machine: KvStateMachine, data: Uint8Array): void {
  machine.apply([{ index: 1, term: 1, data }])
}

/** Returns a state machine with one member and every record. */
function withAllRecords(): KvStateMachine {
  const machine = kvStateMachine()
  for (const request of [MEMBER, FROM_ETCD, TIMESTAMP]) publish(machine, request)
  const transition = {
    type: 'transition',
    phase: 'following',
    epoch: 0,
    revision: 0,
    source: 'abc',
    sourceUrls: ['http://old'],
  } as const
  applyEncoded(machine, encodeMigrationCommand(transition, 1_000)[0]!)
  applyEncoded(machine, encodeMigrationCommand(transition, 30)[0]!)
  return machine
}

async function restored(machine: KvStateMachine): Promise<KvStateMachine> {
  const copy = kvStateMachine()
  await copy.restore(machine.snapshot())
  return copy
}

test('members() omits the cluster records, also after a restore', async () => {
  for (const machine of [withAllRecords(), await restored(withAllRecords())]) {
    expect(machine.members()).toEqual([MEMBER])
    expect(machine.member(COMPACTION_NOTE_ID)).toEqual(TIMESTAMP)
    expect(isFromEtcd(machine)).toBe(true)
    expect(migrationOf(machine)).toMatchObject({ phase: 'following', epoch: 1, source: 'abc' })
  }
})

test('cluster records have the same hash and snapshot as in version 0.6', async () => {
  const machine = withAllRecords()
  let checksum = 0
  for await (const chunk of machine.snapshot()) checksum = crc32c(chunk, checksum)
  expect([machine.hash(), checksum]).toEqual([1191836647, 1239675163])
})

test.each([...Object.values(MIGRATION_RECORDS), FROM_ETCD.id, COMPACTION_NOTE_ID])(
  'the record "%s" is kept unchanged if its format is unknown',
  async (id) => {
    const machine = kvStateMachine()
    const record = { id, name: 'of a later release', clientUrls: ['x'] }
    publish(machine, record)
    expect((await restored(machine)).member(id)).toEqual(record)
  },
)

test('ending a migration deletes its records, and no others', () => {
  const machine = withAllRecords()
  applyEncoded(machine, encodeFollowCommand(false))
  expect(Object.values(MIGRATION_RECORDS).map((id) => machine.member(id))).toEqual([
    null,
    null,
    null,
  ])
  expect([isFollowing(machine), isFromEtcd(machine)]).toEqual([false, true])
  applyEncoded(machine, encodeFollowCommand(true))
  expect(isFollowing(machine)).toBe(true)
})
