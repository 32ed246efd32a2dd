import { testFileConformance } from './file-conformance.ts'

testFileConformance({ isShared: true })
