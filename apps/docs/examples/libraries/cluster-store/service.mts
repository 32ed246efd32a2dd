import { openData } from './data.mts'
import { startServer } from './server.mts'
import { startStore } from './store.mts'
import { announce, report } from './tasks.mts'

const { ADDRESS, FOUNDERS, PORT = '8080' } = process.env
if (!ADDRESS || !FOUNDERS) throw new Error('set ADDRESS and FOUNDERS')

const data = openData()
const kv = await startStore(data, ADDRESS, FOUNDERS.split(','), 'never')
const server = await startServer(kv, Number(PORT))

const stop = new AbortController()
process.on('SIGINT', () => stop.abort())
process.on('SIGTERM', () => stop.abort())

const failure = await Promise.all([
  announce(kv, ADDRESS, stop.signal),
  report(kv, ADDRESS, stop.signal),
]).then(
  () => null,
  (error: unknown) => error,
)

stop.abort()
server.close()
await kv.close()
// A busy keep-alive connection would keep the process running.
server.closeAllConnections()
await data.close()
// A removed member can never run again, so a supervisor must not restart it.
const isRemoved = Object(await kv.member.stopped).code === 'REMOVED'
if (failure && !isRemoved) throw failure
