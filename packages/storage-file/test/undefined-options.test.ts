import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { withUndefined } from '@coracle/tooling-test-support/options'
import { expect, onTestFinished, test } from 'vitest'
import { fileStateFiles, fileStorage } from '../src/index.ts'

function newLocation(): string {
  const root = mkdtempSync(join(tmpdir(), 'coracle-options-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  return join(root, 'data')
}

test('fileStorage creates and reopens a storage if its options are undefined', async () => {
  const options = withUndefined({ location: newLocation() })
  const hardState = { term: 3, votedFor: null, commitIndex: 0 }
  await using created = fileStorage(options)
  await created.load()
  await created.append({ reset: null, entries: [], hardState })
  await created.close()
  await using reopened = fileStorage(options)
  expect(await reopened.load()).toMatchObject({ hardState })
})

test('fileStateFiles writes a file if its options are undefined', async () => {
  await using files = fileStateFiles(withUndefined({ location: newLocation() }))
  await files.write('one', new Blob(['a']).stream())
  expect(await files.names()).toEqual(['one'])
})
