/** Restores from an archive, into memory or into a running member. */
import { join } from 'node:path'
import { type MomentOptions, openBackup, type SourceOptions } from '@coracle/backup'
import { type KeyValue, type KvStateMachine, kvStateMachine } from '@coracle/kv-state-machine'
import { encodeSnapshot } from '@coracle/kv-state-machine/internal'
import {
  Child,
  coracle,
  flagsOf,
  planMember,
  type Product,
  startSingleMember,
} from '@coracle/tooling-processes'
import { findSnapshotTool } from '@coracle/tooling-test-support'
import { outputOf } from '../move/programs.ts'

export async function restore(options: MomentOptions): Promise<KvStateMachine> {
  await using state = await openBackup(options)
  const machine = kvStateMachine()
  await machine.restore(encodeSnapshot(state.contents))
  return machine
}

export function listPairs(state: KvStateMachine): readonly KeyValue[] {
  const result = state.range({ key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) })
  return result.type === 'failure' ? [] : result.kvs
}

/** Restores with the commands that an operator would use, and starts the member. */
export async function startRestored(
  { product, directory, source }: { product: Product; directory: string; source: SourceOptions },
  flags: readonly string[] = [],
): ReturnType<typeof startSingleMember> {
  const plan = await planMember(directory, { name: 'restored' })
  const own = flagsOf({ members: [plan] }, plan).filter((flag) =>
    /^--(?:name|data-dir|initial-)/.test(flag),
  )
  const env = { ...process.env, ...source.env, ETCDCTL_API: '3' }
  const run = (...command: string[]): Promise<string> => outputOf(new Child(command, { env }))
  const command = [...coracle().command, 'backup', 'restore', `--from=${source.from}`, ...flags]
  const snapshot = join(directory, 'snapshot.db')
  if (product.name === 'etcd') {
    await run(...command, `--snapshot=${snapshot}`)
    await run(findSnapshotTool(), 'snapshot', 'restore', snapshot, ...own)
  } else await run(...command, ...own)
  return await startSingleMember(product, plan)
}
