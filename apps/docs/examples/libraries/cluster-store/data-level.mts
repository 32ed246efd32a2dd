import { durableKvStateMachine } from '@coracle/kv-state-machine'
import { fileStateFiles } from '@coracle/storage-file'
import { levelStorage } from '@coracle/storage-level'

export function openData() {
  const storage = levelStorage({ location: 'data/raft' })
  const files = fileStateFiles({ location: 'data/state' })
  const stateMachine = durableKvStateMachine(files)

  async function close() {
    await stateMachine.close()
    await files.close()
    await storage.close()
  }

  return { raftLog: { storage }, stateMachine, close }
}

export type Data = ReturnType<typeof openData>
