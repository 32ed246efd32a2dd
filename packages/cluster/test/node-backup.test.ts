import { expect, test } from 'vitest'
import { readBackup } from '../src/index.ts'

test("the error for a node's backup names restoreNode", async () => {
  await expect(readBackup(Buffer.from('coracle group 1\n'.padEnd(64)))).rejects.toThrow(
    'restoreNode',
  )
})
