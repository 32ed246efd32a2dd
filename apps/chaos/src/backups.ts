/** Saving and restoring backups, as an operator does. */
import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { promisify } from 'node:util'
import type { EtcdClient } from '@coracle/etcd-client'

export interface Backup {
  /** The server's program. */
  readonly program: string
  readonly file: string
}

/** Resolves with the revision of the backup. */
export async function save(client: EtcdClient, backup: Backup): Promise<number> {
  await writeFile(backup.file, client.snapshot({ timeoutMs: 30_000 }))
  const status = await run('status', backup, ['--write-out=json'])
  return (JSON.parse(status) as { readonly revision: number }).revision
}

/** Makes the data directory of the member that has these flags. */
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
