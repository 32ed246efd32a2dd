/** Saves snapshots and restores them with the CLI. */
import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { promisify } from 'node:util'
import type { EtcdClient } from '@coracle/etcd-client'

export interface Backup {
  /** Path to the server executable. */
  readonly program: string
  readonly file: string
}

/** Saves a snapshot and returns its revision. */
export async function save(client: EtcdClient, backup: Backup): Promise<number> {
  await writeFile(backup.file, client.snapshot({ timeoutMs: 30_000 }))
  const status = await run('status', backup, ['--write-out=json'])
  return (JSON.parse(status) as { readonly revision: number }).revision
}

/** Restores the snapshot into the data directory specified by the member's flags. */
export async function restore(backup: Backup, flags: readonly string[]): Promise<void> {
  await run(
    'restore',
    backup,
    flags.filter((flag) => /^--(?:name|data-dir|initial|storage|bump|mark)/.test(flag)),
  )
}

async function run(
  command: string,
  { program, file }: Backup,
  flags: readonly string[],
): Promise<string> {
  const args = [program, 'snapshot', command, file, ...flags]
  return (await promisify(execFile)(process.execPath, args)).stdout
}
