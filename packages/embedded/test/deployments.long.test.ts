import { inProcessNetwork } from '@coracle/cluster'
import { ClientError } from '@coracle/etcd-client'
import { testDeployments } from '@coracle/tooling-test-support/deployments'
import { memoryNetwork } from '@coracle/transport-memory'
import { recoverEmbedded, restoreEmbedded, startEmbedded } from '../src/index.ts'
import { listKeys } from './support.ts'

testDeployments({
  network: () => inProcessNetwork(memoryNetwork()),
  async start(options) {
    const { member, client } = await startEmbedded(options)
    return { member, write: (word) => client.put(word, ''), readAll: () => listKeys({ client }) }
  },
  restore: restoreEmbedded,
  recover: recoverEmbedded,
  isRefusal: (error) => error instanceof ClientError && error.outcome === 'not-applied',
})
