import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { eventually, ReleasedData } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { openBackup, verifyBackups } from '../src/index.ts'
import {
  expectRestorable,
  listPairs,
  newBackedUp,
  newDirectory,
  newAgent,
  newServerWith,
  restore,
  saved,
} from './support.ts'

const released = new ReleasedData(join(import.meta.dirname, 'released'))

/**
 * Restores the plain and encrypted sample archives and returns their contents. Each archive is
 * restored twice: to `revision` and to its latest state.
 */
async function readArchives(directory: string, revision: number) {
  const read = async (name: string, keyFile?: string) => {
    const options = { from: join(directory, name), keyFile }
    const [last, earlier] = [await restore(options), await restore({ ...options, revision })]
    return {
      report: JSON.stringify(await verifyBackups(options)),
      pairs: [listPairs(earlier), listPairs(last)],
      leases: last.leases().map(({ id, ttl }) => `${id} ${ttl}`),
      users: last.auth.userNames().map((user) => last.auth.user(user)),
      roles: last.auth.role('reader')?.permissions.map(({ type, key }) => `${type} ${key.join()}`),
    }
  }
  return {
    revision,
    archives: [await read('plain'), await read('encrypted', join(directory, 'key'))],
  }
}

test('a newly written archive contains keys, leases, users and roles', async () => {
  const directory = await newDirectory()
  await writeFile(join(directory, 'key'), '5a'.repeat(32))
  let revision = 0
  for (const name of ['plain', 'encrypted']) {
    const [from, keyFile] = [
      join(directory, name),
      name === 'plain' ? undefined : join(directory, 'key'),
    ]
    const { client, agent } = await newBackedUp({ to: from, keyFile })
    await client.roles.add('reader')
    await client.roles.grantPermission('reader', { keys: { prefix: 'a/' }, access: 'read' })
    await client.users.add({ name: 'ada', password: null })
    await client.put('a/leased', 'ü', { lease: await client.leases.grant(600) })
    revision = Math.max(revision, await saved(client, 'a/gone'))
    await client.delete('a/gone')
    while ((await saved(client)) < revision + 10);
    await eventually(async () =>
      expect((await restore({ from, keyFile })).auth.user('ada')).not.toBeNull(),
    )
    await agent.close()
  }
  const inventory = await readArchives(directory, revision)
  for (const archive of inventory.archives)
    expect(archive).toMatchObject({
      users: [{ name: 'ada' }],
      roles: ['read 97,47'],
      leases: expect.arrayContaining([expect.stringMatching(/ 600$/)]),
    })
  await released.maybeRecord(directory, inventory)
})

test.for(released.releases())('restores archives written by release %s', async (release) => {
  const into = await newDirectory()
  const inventory = (await released.unpack(release, { into })) as { revision: number }
  expect(await readArchives(into, inventory.revision)).toEqual(inventory)
})

test.for(released.releases())(
  'a new agent appends to an archive written by release %s',
  async (release) => {
    const into = await newDirectory()
    await released.unpack(release, { into })
    const [from, keyFile] = [join(into, 'encrypted'), join(into, 'key')]
    await using state = await openBackup({ from, keyFile })
    const client = await newServerWith(state.contents)
    await client.delete({ prefix: '.coracle/backup/runners/' })
    await newAgent(client, { to: from, keyFile, keepMs: Infinity })
    await expectRestorable(client, { from, keyFile })
    expect(await verifyBackups({ from, keyFile })).toMatchObject({
      timelines: [{ name: state.moment.timeline, spans: [{}] }],
      problems: [],
    })
  },
)
