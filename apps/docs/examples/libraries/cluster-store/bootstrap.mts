import { openData } from './data.mts'
import { startStore } from './store.mts'

const { ADDRESS, FOUNDERS } = process.env
if (!ADDRESS || !FOUNDERS) throw new Error('set ADDRESS and FOUNDERS')

const data = openData()
const kv = await startStore(data, ADDRESS, FOUNDERS.split(','), 'once')
await kv.close()
await data.close()
