/** etcd's snapshots, and the database of a stopped etcd. */
import { describeEtcdDatabase, type EtcdDatabaseFile, readEtcdDatabase } from '@coracle/etcd-api'
import type { SnapshotContent } from './content.ts'

export function etcdSnapshot(file: EtcdDatabaseFile): SnapshotContent {
  return {
    async status() {
      const { totalKeys, sizeBytes, ...rest } = await describeEtcdDatabase(file)
      return { ...rest, totalKey: totalKeys, totalSize: sizeBytes }
    },
    contents: () => readEtcdDatabase(file),
  }
}
