import { withUndefined } from '@coracle/tooling-test-support/options'
import { expect, test } from 'vitest'
import { listBackups, openBackup, planPutBack, startBackup, verifyBackups } from '../src/index.ts'
import { newDirectory, newServer } from './support.ts'

test('backup, verification and restore use the default for an undefined option', async () => {
  const { client } = await newServer()
  const archive = await newDirectory()
  await client.put('shop/oars', '7')
  await using agent = await startBackup(client, withUndefined({ to: archive, log() {} }))
  await agent.saved(withUndefined())
  await agent.close()
  const source = { from: archive }
  expect(await listBackups(withUndefined(source))).toEqual(await listBackups(source))
  expect(await verifyBackups(withUndefined(source))).toEqual(await verifyBackups(source))
  await client.delete('shop/oars')
  await using state = await openBackup(withUndefined(source))
  const plan = await planPutBack(client, state, withUndefined({ prefix: 'shop/' }))
  await plan.apply(withUndefined())
  expect(await client.get('shop/oars')).toMatchObject({ text: '7' })
})
