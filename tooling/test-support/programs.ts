/** Conditions for `test.runIf`. Skipped tests are listed in the output and fail in CI. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'

export function isInstalled(program: string): boolean {
  return (process.env['PATH'] ?? '')
    .split(delimiter)
    .some((folder) => existsSync(join(folder, program)))
}

/** Whether util-linux `script` is available to allocate a pseudo-terminal. */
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

/** Returns the snapshot tool for the installed etcd version. */
export function findSnapshotTool(): 'etcdctl' | 'etcdutl' {
  return isEtcdAtLeast('etcdctl', '3.6') ? 'etcdutl' : 'etcdctl'
}
