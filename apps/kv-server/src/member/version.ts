/** The `--version` output. The last line matches etcd's first line, which installers search for. */
import { ETCD_VERSION } from '@coracle/etcd-api'
import manifest from '../../package.json' with { type: 'json' }

export const VERSION_TEXT: string = `coracle ${manifest.version}\netcd API ${ETCD_VERSION}\netcd Version: ${ETCD_VERSION}`
