import { describe } from 'vitest'
import { testFileConformance } from './file-conformance.ts'

describe('in a separate directory', () => {
  testFileConformance({ isShared: false, quick: true })
})

describe('in a shared directory', () => {
  testFileConformance({ isShared: true })
})
