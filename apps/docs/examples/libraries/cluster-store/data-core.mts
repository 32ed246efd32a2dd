import { kvStateMachine } from '@coracle/kv-state-machine'
import { levelStorage } from '@coracle/storage-level'

export function openData() {
  const storage = levelStorage({ location: 'data/raft' })
  const close = () => storage.close()
  return { raftLog: { storage }, stateMachine: kvStateMachine(), close }
}

export type Data = ReturnType<typeof openData>
