/** Child process for process.long.test.ts. */
import { appendForEver } from '@coracle/tooling-test-support'
import { fileStorage } from '../src/index.ts'

await appendForEver(fileStorage)
