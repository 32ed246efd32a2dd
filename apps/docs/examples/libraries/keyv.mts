import { startEmbedded } from '@coracle/embedded'
import KeyvEtcd from '@keyv/etcd'
import Keyv from 'keyv'

const server = await startEmbedded({
  location: './data',
  listenClients: ['127.0.0.1:0'],
})
const keyv = new Keyv(new KeyvEtcd(`etcd://${server.addresses[0]}`), {
  namespace: 'cache',
})

await keyv.set('rate', { euro: 1.08 }, 60_000)
console.log((await keyv.get('rate')).euro) // 1.08

await keyv.disconnect()
await server.close()
