import { expect, test } from 'vitest'
import type * as Errors from '../src/errors.ts'
import { InvariantError, RaftError, StorageError } from '../src/index.ts'
import { lostDataError } from '../src/storage/data-directory.ts'

/** The query string makes the module loader create a second copy of the module. */
const COPY: string = '../src/errors.ts?copy'

test('instanceof RaftError matches errors from another copy of the package', async () => {
  const copy = (await import(COPY)) as typeof Errors
  expect(copy.RaftError).not.toBe(RaftError)
  expect(new copy.RaftError('STOPPED', 'the node was disposed')).toBeInstanceOf(RaftError)
  expect(new copy.InvariantError('broken')).not.toBeInstanceOf(RaftError)
  expect(new Error('the disk is full')).not.toBeInstanceOf(RaftError)
})

test('instanceof distinguishes error classes across duplicate copies of the package', async () => {
  const copy = (await import(COPY)) as typeof Errors
  expect(copy.InvariantError).not.toBe(InvariantError)
  const error = new copy.InvariantError('broken')
  expect(error).toBeInstanceOf(InvariantError)
  expect(error).not.toBeInstanceOf(StorageError)
  for (const other of [new Error('broken'), null, 'broken'])
    expect(other).not.toBeInstanceOf(InvariantError)
})

test('instanceof works normally for subclasses of InvariantError', () => {
  class Special extends InvariantError {}
  expect(new Special()).toBeInstanceOf(InvariantError)
  expect(new Special()).toBeInstanceOf(Special)
  expect(new InvariantError()).not.toBeInstanceOf(Special)
})

test('a subclass of RaftError matches only its own instances', () => {
  class ShutdownError extends RaftError {}
  expect(new RaftError('STOPPED', '')).not.toBeInstanceOf(ShutdownError)
  expect(new ShutdownError('STOPPED', '')).toBeInstanceOf(ShutdownError)
  expect(new ShutdownError('STOPPED', '')).toBeInstanceOf(RaftError)
})

test('a storage error has its problem and its advice as separate fields', () => {
  const error = new StorageError('CORRUPT', 'is missing', { location: 'd', advice: 'mount it' })
  expect([error.problem, error.advice]).toEqual(['data directory d is missing', 'mount it'])
  expect(error.message).toBe('data directory d is missing; mount it')
})

test('lost data has a reason only if a volume may be missing', () => {
  expect(lostDataError('d').reason).toBe('missing-data')
  expect(lostDataError('d', { hasFiles: true }).reason).toBeUndefined()
})
