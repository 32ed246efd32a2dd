import { json } from 'node:stream/consumers'
import { RaftError, type StateMachine } from '@coracle/raft-core'
import { testDeployments } from '@coracle/tooling-test-support/deployments'
import { memoryNetwork } from '@coracle/transport-memory'
import { inProcessNetwork, recoverMember, restoreBackup, startMember } from '../src/index.ts'

testDeployments({
  network: () => inProcessNetwork(memoryNetwork()),
  async start(options) {
    let words: string[] = []
    const stateMachine: StateMachine<number> = {
      durableIndex: 0,
      apply: (commands) => commands.map(({ data }) => words.push(Buffer.from(data).toString())),
      async *snapshot() {
        yield Buffer.from(JSON.stringify(words))
      },
      async restore(chunks) {
        words = (await json(chunks)) as string[]
      },
    }
    const member = await startMember({ ...options, stateMachine })
    return {
      member,
      write: (word) => member.node.propose(Buffer.from(word)),
      readAll: () => member.node.read().then(() => words),
    }
  },
  restore: restoreBackup,
  recover: recoverMember,
  isRefusal: (error) =>
    error instanceof RaftError && ['NOT_LEADER', 'PROPOSAL_DROPPED'].includes(error.code),
})
