import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startEmbedded } from '@coracle/embedded'
import { testTables } from './support/suite.ts'

testTables(async () => {
  const location = await mkdtemp(join(tmpdir(), 'coracle-test-'))
  // The suite expects etcd's default limits.
  const limits = { maxTxnOps: 128, maxRequestBytes: 1_572_864 }
  const server = await startEmbedded({ location, limits, auth: { bcryptCost: 4 }, log() {} })
  return {
    connect: (options) => server.connect({ timeoutMs: 30_000, ...options }),
    async [Symbol.asyncDispose]() {
      await server.close()
      await rm(location, { recursive: true })
    },
  }
})
