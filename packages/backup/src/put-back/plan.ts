/** Compares the keys under a prefix with those of a backup. */
import type { Bytes, CallOptions, EtcdClient } from '@coracle/etcd-client'
import { BACKUP_KEYS } from '@coracle/etcd-protocol'
import type { KeyValue, KvContents } from '@coracle/kv-state-machine'
import { checkBytes, checkMethods, checkObject } from '@coracle/raft-core/checks'
import { toLatin1 } from '../base/bytes.ts'
import type { BackupState } from '../restore/open-state.ts'
import { type ApplyOptions, applySteps, type Step } from './apply.ts'
import { checkPart, findDatabase, listOuterCatalogs } from './databases.ts'

export interface PutBackOptions extends Pick<CallOptions, 'signal'> {
  /** Empty for all keys. */
  readonly prefix: Bytes
}

export interface PutBack {
  /** The revision of the cluster that was compared. A put-back to it undoes this one. */
  readonly revision: number
  /** In the order of the keys. */
  readonly changes: readonly {
    readonly key: Uint8Array
    readonly type: 'create' | 'change' | 'delete'
  }[]
  /** The number of keys that differ and are left alone, because they belong to the holder of a lease. */
  readonly leased: number
  /**
   * Makes the changes, in as many transactions as they need, unless a key has changed since the plan. A
   * database of `@coracle/tables` with indexes refuses all calls until the last. Rejects with `CHANGED` or
   * `UNFINISHED`. After that or a kill, a new plan has the changes that are left.
   */
  apply(options?: ApplyOptions): Promise<void>
}

type Saved = ReadonlyMap<string, Pick<KeyValue, 'value' | 'lease'>>

/**
 * Finds what would make the keys under a prefix as they were in the backup, and changes nothing. It keeps
 * their values in memory. Rejects with `PART_OF_DATABASE`, or with the client's error.
 *
 * @example
 * const plan = await planPutBack(etcd, state, { prefix: 'shop/' })
 * await plan.apply()
 */
export async function planPutBack(
  client: EtcdClient,
  state: BackupState,
  options: PutBackOptions,
): Promise<PutBack> {
  checkMethods('client', client, ['txn', 'pages'])
  checkMethods('state', state, ['snapshot'])
  checkObject('options', options)
  if (typeof options.prefix !== 'string') checkBytes('prefix', options.prefix)
  const { signal } = options
  const bytes = Buffer.from(options.prefix)
  const prefix = toLatin1(bytes)
  const outer = listOuterCatalogs(prefix)
  const saved = await readSaved(
    state.contents,
    (key) => key.startsWith(prefix) || outer.includes(key),
  )
  for (const key of outer) {
    checkPart(prefix, key, saved.get(key)?.value)
    checkPart(prefix, key, (await client.get(Buffer.from(key, 'latin1'), { signal }))?.value)
    if (!key.startsWith(prefix)) saved.delete(key)
  }
  const { steps, leased, revision } = await compare(client, saved, { prefix: bytes, signal })
  return {
    revision,
    leased,
    changes: steps.flatMap(({ key, type }) => (type === 'keep' ? [] : { key, type })),
    apply: (how = {}) => applySteps(client, { steps, revision }, how),
  }
}

async function readSaved(
  contents: KvContents,
  isWanted: (key: string) => boolean,
): Promise<Map<string, Pick<KeyValue, 'value' | 'lease'>>> {
  const saved = new Map<string, Pick<KeyValue, 'value' | 'lease'>>()
  for await (const changes of contents.changes())
    for (const { kv, isDeletion } of changes) {
      const key = toLatin1(kv.key)
      if (!isWanted(key) || key.startsWith(BACKUP_KEYS.prefix)) continue
      if (isDeletion) saved.delete(key)
      else saved.set(key, { value: Buffer.from(kv.value), lease: kv.lease })
    }
  return saved
}

async function compare(
  client: EtcdClient,
  saved: Saved,
  { prefix, signal }: PutBackOptions,
): Promise<{ steps: readonly Step[]; leased: number; revision: number }> {
  const steps: Step[] = []
  const missing = new Set(saved.keys())
  let [leased, revision] = [0, 0]
  const add = (name: string, now?: Pick<KeyValue, 'value' | 'lease' | 'modRevision'>): void => {
    const then = saved.get(name)
    const isSame = now && then?.lease === now.lease && Buffer.compare(then.value, now.value) === 0
    const database = findDatabase(name, then?.value) ?? findDatabase(name, now?.value)
    if (isSame && database === null) return
    // A lock or a session that came back, or went, would deceive its holder.
    if ((then ?? now)?.lease !== 0n) leased++
    else
      steps.push({
        type: isSame ? 'keep' : !now ? 'create' : then ? 'change' : 'delete',
        key: Buffer.from(name, 'latin1'),
        value: then?.value,
        modRevision: now?.modRevision ?? 0,
        database: database === null ? null : Buffer.from(database, 'latin1'),
      })
  }
  for await (const page of client.pages({ prefix }, { signal })) {
    revision = page.revision
    for (const pair of page.pairs) {
      const name = toLatin1(pair.key)
      missing.delete(name)
      if (!name.startsWith(BACKUP_KEYS.prefix)) add(name, pair)
    }
  }
  for (const name of missing) add(name)
  return { steps: steps.sort((a, b) => Buffer.compare(a.key, b.key)), leased, revision }
}
