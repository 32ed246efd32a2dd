import { inProcessNetwork } from '@coracle/cluster'
import { testDeployments } from '@coracle/tooling-test-support/deployments'
import { memoryNetwork } from '@coracle/transport-memory'
import {
  defineMachine,
  recoverMember,
  ReplicaError,
  restoreBackup,
  startReplica,
} from '../src/index.ts'

const list = defineMachine({
  initial: () => ({ words: [] as string[] }),
  commands: { add: ({ state }, word: string) => state.words.push(word) },
})

testDeployments({
  network: () => inProcessNetwork(memoryNetwork()),
  async start(options) {
    const member = await startReplica(list, options)
    return {
      member,
      write: (word) => member.commands.add(word),
      readAll: () => member.read(({ words }) => words),
    }
  },
  restore: restoreBackup,
  recover: recoverMember,
  isRefusal: (error) => error instanceof ReplicaError && error.code === 'UNAVAILABLE',
})
