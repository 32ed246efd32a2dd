/** Conditions for `test.runIf`. A run names the tests that it left out, and CI fails on them. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'

export function isInstalled(program: string): boolean {
  return (process.env['PATH'] ?? '')
    .split(delimiter)
    .some((folder) => existsSync(join(folder, program)))
}

/** Whether `script` of util-linux can give a program a terminal. */
export function hasTerminals(): boolean {
  return isInstalled('script') && spawnSync('script', ['--version']).stdout.includes('util-linux')
}

/** Whether the `etcd` or `etcdctl` on the PATH has at least this version, such as `3.6`. */
export function isEtcdAtLeast(program: 'etcd' | 'etcdctl', version: `3.${number}`): boolean {
  const env = { ...process.env, ETCDCTL_API: '3' }
  const { stdout } = spawnSync(program, [program === 'etcd' ? '--version' : 'version'], { env })
  const [, minor] = /version: 3\.(\d+)/i.exec(String(stdout)) ?? []
  return Number(minor) >= Number(version.slice(2))
}

/** The program of the installed etcd that restores and describes snapshots. */
export function findSnapshotTool(): 'etcdctl' | 'etcdutl' {
  return isEtcdAtLeast('etcdctl', '3.6') ? 'etcdutl' : 'etcdctl'
}
