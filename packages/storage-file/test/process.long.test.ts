import { storageProcessTests } from '@coracle/tooling-test-support'
import { test } from 'vitest'
import { fileStorage } from '../src/index.ts'

storageProcessTests({
  test,
  open: fileStorage,
  writer: new URL('crashing-writer.ts', import.meta.url),
})
