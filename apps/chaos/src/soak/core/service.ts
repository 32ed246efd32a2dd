/** A member that is built from the core packages, and runs the commands on its standard input. */
import { randomBytes } from 'node:crypto'
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import { finished } from 'node:stream/promises'
import type { RunningKvStore } from '@coracle/kv-state-machine'
import { fail, log } from '../../service-support.ts'
import { retry } from '../retry.ts'
import { overload, setCommandMs } from './overload.ts'
import { type MemberConfig, STACKS } from './stacks.ts'
import { VALUE_SIZES } from './values.ts'

export type CoreCommand =
  | { readonly type: 'write'; readonly first: number; readonly count: number }
  | { readonly type: 'lead'; readonly leader: string }
  | { readonly type: 'slow'; readonly commandMs: number }
  | { readonly type: 'backup' | 'read' | 'overload' }

const CYCLES_PER_GROUP = 10
const RANDOM = randomBytes(1 << 20)

const config = JSON.parse(process.argv[2] ?? '') as MemberConfig
const member = await STACKS.get(config.stack)?.(config)
if (member === undefined) throw new RangeError(`unknown stack ${config.stack}`)
const { kv, withGroup } = member
kv.node.stopped.then(fail, fail)

log('done')
for await (const line of createInterface({ input: process.stdin })) {
  await run(JSON.parse(line) as CoreCommand)
  log('done')
}
process.exit(0)

async function run(command: CoreCommand): Promise<unknown> {
  switch (command.type) {
    case 'write':
      return await write(command.first, command.count)
    case 'lead':
      return await retry('transfer leadership', () => transferTo(command.leader))
    case 'backup':
      return await retry('stream a backup', () => finished(Readable.from(kv.backup()).resume()))
    case 'read':
      return await retry('catch up', () => kv.node.read())
    case 'slow':
      return setCommandMs(command.commandMs)
    case 'overload':
      return log(`overload: ${await overload(kv)}`)
  }
}

/** All members run this, because only the leader can start a transfer. */
async function transferTo(leader: string): Promise<void> {
  if (kv.node.status().leader !== leader) await kv.node.transferLeadership(leader)
}

async function write(first: number, count: number): Promise<void> {
  for (let cycle = first; cycle < first + count; cycle++) {
    await overwrite(kv, cycle)
    await retry('use temporary keys', () => useTemporaryKeys(cycle))
    // The name is reused, because a host keeps a record of each deleted name by design.
    if (withGroup && cycle % CYCLES_PER_GROUP === 0)
      await retry('use a group', () => withGroup('temporary', (store) => overwrite(store, 0)))
  }
}

function overwrite(store: RunningKvStore, cycle: number): Promise<unknown> {
  const puts = VALUE_SIZES.map((bytes, index) => {
    const value = RANDOM.subarray(index << 12, (index << 12) + bytes)
    return retry('put a value', () => store.put(`values/${cycle % 4}/${index}`, value))
  })
  return Promise.all(puts)
}

/** Creates new keys, which a delete, a revoked lease and an expired lease remove again. */
async function useTemporaryKeys(cycle: number): Promise<void> {
  const prefix = `temporary/${cycle}/`
  const [revoked, expired] = await Promise.all([kv.leases.grant(2), kv.leases.grant(2)])
  const { revision } = await kv.txn({
    success: [
      { put: `${prefix}deleted`, value: '' },
      { put: `${prefix}revoked`, value: '', lease: revoked },
      { put: `${prefix}expired`, value: '', lease: expired },
    ],
  })
  await Promise.all([kv.delete(`${prefix}deleted`), kv.leases.revoke(revoked)])
  for await (const { type } of kv.watch({ prefix }, { startRevision: revision }))
    if (type === 'delete') return
}
