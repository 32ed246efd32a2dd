/** Reloads TLS files for long-running commands, which may outlive their certificates. */
import { fileWatcher } from '@coracle/cluster/internal'
import type { ClientTls } from '@coracle/etcd-client'

export type ReloadLog = (level: 'info' | 'warn', message: string) => void

/**
 * Loads the TLS files and reloads them whenever they change, until the process exits. Returns a
 * callback for the client's `tls` option that supplies the latest valid certificates. Returns
 * undefined if TLS is disabled.
 */
export async function reloadingTls(
  files: readonly (string | undefined)[],
  read: () => Promise<ClientTls | undefined>,
  log: ReloadLog = printWarnings,
): Promise<(() => ClientTls) | undefined> {
  const watcher = await fileWatcher(files.filter((file) => file !== undefined))
  const initial = await read()
  if (initial === undefined) return undefined
  let tls = initial
  watcher.start({
    async reload() {
      tls = (await read()) ?? tls
      log('info', 'reloaded certificates')
    },
    onError(error) {
      const why = error instanceof Error ? error.message : String(error)
      log('warn', `cannot reload the certificates; the previous ones stay in use: ${why}`)
    },
  })
  return () => tls
}

function printWarnings(level: string, message: string): void {
  if (level === 'warn') process.stderr.write(`coracle: ${message}\n`)
}
