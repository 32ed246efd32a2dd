import { testGroupConformance } from './conformance.ts'

// A group differs from the storage in conformance.test.ts only in its keys and commits. The long tests run everything.
testGroupConformance({
  quick: true,
  titles:
    /reference model|survives a crash once|crash during an append|partially written batch|races|in use|corrupted/,
})
