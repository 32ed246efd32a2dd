import { testFileConformance } from './file-conformance.ts'

testFileConformance({ isShared: false, quick: true })
