import { storageProcessTests } from '@coracle/tooling-test-support'
import { test } from 'vitest'
import { levelStorage } from '../src/index.ts'

storageProcessTests({
  test,
  open: levelStorage,
  writer: new URL('crashing-writer.ts', import.meta.url),
})
