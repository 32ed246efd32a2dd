/**
 * The `--version` output. It ends with an `etcd Version:` line, because installers search for that
 * string.
 */
import { ETCD_VERSION } from '@coracle/etcd-api'
import manifest from '../../package.json' with { type: 'json' }

export const VERSION_TEXT: string = `coracle ${manifest.version}\netcd API ${ETCD_VERSION}\netcd Version: ${ETCD_VERSION}`
