import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { openBackup, planPutBack, startBackup } from '@coracle/backup'
import { startServer } from '@coracle/etcd-api'
import { eventually } from '@coracle/tooling-test-support'
import { expect, onTestFinished, test } from 'vitest'
import { database, table } from '../../src/index.ts'

test('blocks transactions until an in-place restore completes', async () => {
  const to = await mkdtemp(join(tmpdir(), 'coracle-test-'))
  onTestFinished(() => rm(to, { recursive: true }))
  await using server = await startServer()
  const { client } = server
  const tables = { users: table({ indexes: { byMail: { on: ['mail'], unique: true } } }) }
  await using db = database(client, { prefix: 'app/', tables, onError() {} })
  const setMail = (name: string, mail: string) =>
    db.transaction(({ users }) => users.put(name, { mail }))
  await Promise.all(Array.from({ length: 100 }, (_, at) => setMail(`user-${at}`, `old-${at}`)))
  await using backup = await startBackup(client, { to, log() {} })
  await using state = await eventually(() => openBackup({ from: to }))
  await backup.close()
  await Promise.all(Array.from({ length: 100 }, (_, at) => setMail(`user-${at}`, `new-${at}`)))

  const plan = (prefix: string) => planPutBack(client, state, { prefix })
  await expect(plan('app/users/')).rejects.toMatchObject({ code: 'PART_OF_DATABASE' })
  const stop = new AbortController()
  const planned = await plan('app/')
  await setMail('later', 'after the preview')
  const stopped = planned.apply({ signal: stop.signal, count: () => stop.abort() })
  await expect(stopped).rejects.toMatchObject({ code: 'UNFINISHED' })
  const early = db.transaction(({ users }) => users.put('ada', { mail: 'any' }), { timeoutMs: 300 })
  await expect(early).rejects.toMatchObject({ code: 'TIMEOUT' })
  await (await plan('app/')).apply()
  expect(await db.checkIndex('users.byMail')).toMatchObject({ stale: 0, missing: 0 })
  await expect(setMail('ada', 'old-7')).rejects.toThrow('byMail')
  await setMail('ada', 'after the preview')
})
