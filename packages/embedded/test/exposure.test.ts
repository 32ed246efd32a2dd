import { LONG } from '@coracle/tooling-vitest/long'
import { expect, test } from 'vitest'
import { startEmbedded } from '../src/index.ts'
import { newDirectory, QUIET } from './support.ts'

test.each(['0.0.0.0:0', ':0', '[::]:0', 'http://0.0.0.0:0', '127.0.0.1.example:0'])(
  'listenClients rejects %s while authentication is disabled',
  async (address) => {
    const listenClients = ['127.0.0.1:0', address]
    const starting = startEmbedded({ ...QUIET, location: await newDirectory(), listenClients })
    await expect(starting).rejects.toThrow('not a loopback address')
  },
)

test(
  'listenClients accepts any address with insecureClients, or with authentication',
  LONG,
  async () => {
    const options = { ...QUIET, location: await newDirectory(), listenClients: ['0.0.0.0:0'] }
    await expect(startEmbedded(options)).rejects.toThrow(TypeError)
    {
      await using open = await startEmbedded({ ...options, insecureClients: true })
      await open.client.users.add({ name: 'root', password: 'secret' })
      await open.client.users.grantRole({ user: 'root', role: 'root' })
      await open.client.auth.enable()
    }
    await using server = await startEmbedded(options)
    expect(server.addresses).toEqual([expect.stringContaining('0.0.0.0:')])
  },
)
