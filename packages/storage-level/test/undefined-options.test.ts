import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { withUndefined } from '@coracle/tooling-test-support/options'
import { expect, onTestFinished, test } from 'vitest'
import { levelStorage } from '../src/index.ts'

function newLocation(): string {
  const root = mkdtempSync(join(tmpdir(), 'coracle-options-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  return join(root, 'data')
}

test('levelStorage creates and reopens a storage if its options are undefined', async () => {
  const options = withUndefined({ location: newLocation() })
  const hardState = { term: 3, votedFor: null, commitIndex: 0 }
  await using created = levelStorage(options)
  await created.load()
  await created.append({ reset: null, entries: [], hardState })
  await created.close()
  await using reopened = levelStorage(options)
  expect(await reopened.load()).toMatchObject({ hardState })
})
