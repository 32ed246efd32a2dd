/**
 * A relay that sends the SETTINGS frame that a starting member withholds. It makes grpc-js send its
 * calls without waiting for the member, so that tests can check how the member handles them.
 */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'

const EMPTY_SETTINGS = Uint8Array.of(0, 0, 0, 4, 0, 0, 0, 0, 0)

export async function handshakeRelay(
  address: string,
): Promise<Disposable & { readonly address: string }> {
  const relay = createServer({ noDelay: true }, (client) => {
    const port = Number(address.split(':').at(-1))
    const server = connect({ host: '127.0.0.1', port, noDelay: true })
    client.on('error', () => server.destroy()).write(EMPTY_SETTINGS)
    server.on('error', () => client.destroy())
    client.pipe(server).pipe(client)
  })
  await once(relay.listen(0, '127.0.0.1'), 'listening')
  return {
    address: `127.0.0.1:${(relay.address() as AddressInfo).port}`,
    [Symbol.dispose]: () => void relay.close(),
  }
}
