import { LONG, scaled } from '@coracle/tooling-vitest/long'
import { test } from 'vitest'
import { testGroupConformance } from './conformance.ts'

/** A group differs from the storage in conformance.test.ts only in its keys and commits. */
const QUICK =
  /reference model|survives a crash once|crash during an append|partially written batch|races|in use|corrupted/

testGroupConformance({
  quick: scaled(true, false),
  test: (title, run) => test(title, QUICK.test(title) ? {} : LONG, run),
})
