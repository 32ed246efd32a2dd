import { testFileConformance } from './file-conformance.ts'

// Snapshot files do not affect the log, which conformance.test.ts covers. The long tests run everything.
testFileConformance({ isShared: false, quick: true, titles: /^(?!three Raft nodes).*snapshot/i })
