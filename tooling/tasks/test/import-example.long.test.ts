/** Runs the manual's example of an import from Postgres. */
import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { findBlocks } from '../markdown.js'
import { stripTypes } from '../strip-types.js'
import { projectWith, readPage } from './example-projects.ts'

/** Imports one row, and returns the keys in the table. */
async function importRow(row: object): Promise<unknown> {
  const page = readPage('apps/docs/libraries/observing-tables.md')
  const [example = ''] = findBlocks(page.slice(page.indexOf('### Importing from Postgres')), ['ts'])
  const cwd = await projectWith(['@coracle/embedded', '@coracle/tables'])
  const program = `
    import { createReadStream } from 'node:fs'
    import { startEmbedded } from '@coracle/embedded'
    import { database, table } from '@coracle/tables'
    const server = await startEmbedded({ location: 'data', log() {} })
    const db = database(server.client, { prefix: 'app/', tables: { users: table() } })
    ${stripTypes(example)}
    const rows = await db.read(({ users }) => users.list())
    console.log(JSON.stringify(rows.map(({ key }) => key)))
    await db.close()
    await server.close()`
  await writeFile(join(cwd, 'import.mjs'), program)
  await writeFile(join(cwd, 'users.jsonl'), `${JSON.stringify(row)}\n`)
  return JSON.parse((await promisify(execFile)(process.execPath, ['import.mjs'], { cwd })).stdout)
}

test('the Postgres example imports a row under its id', async () => {
  expect(await importRow({ id: 0, name: 'Ada' })).toEqual(['0'])
})

test.for([{ Id: 1 }, { id: null }])('the Postgres example rejects the row %j', async (row) => {
  await expect(importRow(row)).rejects.toThrow('stopped at line 1: the row has no id')
})
