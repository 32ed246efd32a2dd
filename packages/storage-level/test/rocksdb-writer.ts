/** Child process for rocksdb.long.test.ts. */
import { appendForEver } from '@coracle/tooling-test-support'
import { rocksStorage } from './rocksdb.ts'

await appendForEver(rocksStorage)
