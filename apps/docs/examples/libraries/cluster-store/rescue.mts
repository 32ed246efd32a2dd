import { createReadStream, existsSync } from 'node:fs'
import { recoverMember, restoreBackup } from '@coracle/cluster'
import { openData } from './data.mts'

const [action, file = ''] = process.argv.slice(2)
const hasData = existsSync('data/raft')
const canRecover = action === 'recover' && hasData
const canRestore = action === 'restore' && !hasData && existsSync(file)
if (!canRecover && !canRestore) {
  throw new Error('usage: recover (with data) | restore FILE (without it)')
}

const data = openData()

try {
  if (canRecover) {
    await recoverMember({ ...data.raftLog, stateMachine: data.stateMachine })
  } else {
    await restoreBackup(createReadStream(file), data.raftLog)
  }
  console.log('done: start all members')
} finally {
  await data.close()
}
