import { inherited, withUndefined } from '@coracle/tooling-test-support/options'
import { expect, test } from 'vitest'
import { recoverEmbedded, restoreEmbedded, startEmbedded } from '../src/index.ts'
import { newDirectory, QUIET, start } from './support.ts'

test('an embedded server keeps its own default limits if they are undefined', async () => {
  const location = await newDirectory()
  const nested = { limits: withUndefined(), auth: withUndefined() }
  const server = await start(withUndefined({ location, ...nested, ...QUIET }))
  // Both requests exceed the defaults of the lower layers.
  const success = Array.from({ length: 200 }, (_, at) => ({ put: `key${at}`, value: '' }))
  expect(await server.client.txn({ success })).toMatchObject({ succeeded: true })
  expect(await server.client.put('large', new Uint8Array(3 << 20))).toMatchObject({ revision: 3 })
})

test('restore and recovery accept undefined options', async () => {
  const original = await start({ location: await newDirectory() })
  await original.client.put('a', '1')
  const location = await newDirectory()
  await restoreEmbedded(original.member.backup(), withUndefined({ location }))
  await recoverEmbedded(withUndefined({ location }))
  expect(await (await start({ location })).client.get('a')).toMatchObject({ text: '1' })
})

test('an embedded server uses inherited options', async () => {
  const options = { location: await newDirectory(), limits: inherited({ maxTxnOps: 1 }), ...QUIET }
  await using server = await startEmbedded(inherited(options))
  const success = ['a', 'b'].map((put) => ({ put, value: '' }))
  await expect(server.client.txn({ success })).rejects.toThrow('too many operations')
})

test('a backup uses an inherited key file', async () => {
  const location = await newDirectory()
  const backup = Object.assign(inherited({ keyFile: `${location}/missing` }), {
    to: await newDirectory(),
  })
  await expect(startEmbedded({ location, backup, ...QUIET })).rejects.toThrow('missing')
})
