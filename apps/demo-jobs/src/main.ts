/** `node dist/main.js DIRECTORY [add TEXT | take WORKER | finish ID]`: runs a command and prints the jobs. */
import { startNode } from '@coracle/raft-core'
import { fileStateFiles, fileStorage } from '@coracle/storage-file'
import { memoryNetwork } from '@coracle/transport-memory'
import { JobTable } from './job-table.ts'

const [directory = 'jobs', ...command] = process.argv.slice(2)
const network = memoryNetwork()
const membership = ['a', 'b', 'c'].map((id) => ({ id, address: '' }))

const members = await Promise.all(
  membership.map(async ({ id }) => {
    const storage = fileStorage({ location: `${directory}/${id}/log` })
    const files = fileStateFiles({ location: `${directory}/${id}/state` })
    const stateMachine = new JobTable(files)
    const transport = network.transport(id)
    const options = { id, membership, storage, transport, stateMachine, snapshotEntries: 10 }
    return { storage, files, stateMachine, node: await startNode(options) }
  }),
)

for (const { node, stateMachine } of members.slice(0, 1)) {
  if (command.length > 0) {
    const { result } = await node.propose(new TextEncoder().encode(command.join(' ')))
    console.log(result === null ? 'no such job' : `job ${result}`)
  }
  await node.read()
  for (const [id, job] of stateMachine.jobs)
    console.log(`${id}: ${job?.text} (${job?.worker ?? 'free'})`)
}

for (const { node, storage, files } of members) {
  await node[Symbol.asyncDispose]()
  await storage[Symbol.asyncDispose]()
  await files[Symbol.asyncDispose]()
}
