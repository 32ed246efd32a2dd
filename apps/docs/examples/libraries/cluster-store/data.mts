import { durableKvStateMachine } from '@coracle/kv-state-machine'
import { fileStateFiles } from '@coracle/storage-file'

export function openData() {
  const files = fileStateFiles({ location: 'data/state' })
  const stateMachine = durableKvStateMachine(files)

  async function close() {
    await stateMachine.close()
    await files.close()
  }

  return { raftLog: { location: 'data/raft' }, stateMachine, close }
}

export type Data = ReturnType<typeof openData>
