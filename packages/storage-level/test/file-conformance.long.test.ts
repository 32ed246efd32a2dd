import { describe } from 'vitest'
import { testFileConformance } from './file-conformance.ts'

describe('in a shared directory', () => {
  testFileConformance({ isShared: true })
})
