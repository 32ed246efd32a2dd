/**
 * Detects external programs, so that tests can be skipped with `test.runIf` when a program is
 * missing. CI treats skipped tests as failures.
 */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'

export function isInstalled(program: string): boolean {
  return (process.env['PATH'] ?? '')
    .split(delimiter)
    .some((folder) => existsSync(join(folder, program)))
}

/**
 * Returns true if the util-linux `script` command is installed. Tests use it to create
 * pseudo-terminals.
 */
export function hasTerminals(): boolean {
  return isInstalled('script') && spawnSync('script', ['--version']).stdout.includes('util-linux')
}

/** Returns true if the installed `program` is the given version or newer. */
export function isEtcdAtLeast(program: 'etcd' | 'etcdctl', version: `3.${number}`): boolean {
  const env = { ...process.env, ETCDCTL_API: '3' }
  const { stdout } = spawnSync(program, [program === 'etcd' ? '--version' : 'version'], { env })
  const [, minor] = /version: 3\.(\d+)/i.exec(String(stdout)) ?? []
  return Number(minor) >= Number(version.slice(2))
}

/** Returns the snapshot tool for the installed etcd version. */
export function findSnapshotTool(): 'etcdctl' | 'etcdutl' {
  return isEtcdAtLeast('etcdctl', '3.6') ? 'etcdutl' : 'etcdctl'
}
