/**
 * The `--version` output. It ends with an `etcd Version:` line, because installers search for that
 * string.
 */
import { ETCD_VERSION } from '@coracle/etcd-api/internal'
import manifest from '../../package.json' with { type: 'json' }

export const VERSION_TEXT: string = `coracle ${manifest.version}\netcd API ${ETCD_VERSION}\netcd Version: ${ETCD_VERSION}`

/** Returns the output of `etcdctl version` or `etcdutl version`, whose first lines match etcd's. */
export function formatToolVersion(tool: string): string {
  const api = ETCD_VERSION.replace(/\.\d+$/, '')
  return `${tool} version: ${ETCD_VERSION}\nAPI version: ${api}\ncoracle ${manifest.version}`
}
