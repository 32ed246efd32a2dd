/** The /version endpoint. Reports purely numeric etcd versions, because clients parse them. */
import { ETCD_STORAGE_VERSION, ETCD_VERSION } from '../../protocol/version.ts'
import { type Endpoint, json } from './endpoint.ts'

export function versionEndpoint(): Endpoint {
  const cluster = ETCD_VERSION.replace(/\d+$/, '0')
  const versions = {
    etcdserver: ETCD_VERSION,
    etcdcluster: cluster,
    storage: ETCD_STORAGE_VERSION,
  }
  return () => json(200, versions)
}
