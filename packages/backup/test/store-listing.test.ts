import { Readable } from 'node:stream'
import { LONG } from '@coracle/tooling-vitest/long'
import { expect, test } from 'vitest'
import { directoryStore } from '../src/store/directory.ts'
import { sortNames } from '../src/store/sort-names.ts'
import type { ListOptions } from '../src/store/store.ts'
import { list, openBucket, startMock, STATIC_KEYS } from './store-support.ts'
import { NEVER, newDirectory } from './support.ts'

/** Enough names to prove that a store lists in name order. */
const SORTED = Array.from({ length: 40 }, (_, at) => `n${100 + at}`)

test('a directory listing is sorted and filtered, and omits hidden files', async () => {
  const store = directoryStore(await newDirectory())
  for (const name of ['b/2.full', 'a/2', 'b/1', 'a.txt', 'a/1.full', 'a/.hidden', 'ab/1'])
    await store.write(name, [], NEVER)
  const names = async (options: ListOptions) =>
    (await list(store, options)).map(({ name }) => name).join(' ')
  expect(await names({})).toBe('a.txt a/1.full a/2 ab/1 b/1 b/2.full')
  expect(await names({ prefix: 'a/' })).toBe('a/1.full a/2')
  expect(await names({ prefix: 'a', after: 'a/1.full' })).toBe('a/2 ab/1')
  expect(await names({ prefix: 'b/2', unordered: true })).toBe('b/2.full')
  expect(await names({ suffix: '.full' })).toBe('a/1.full b/2.full')
  const top = await Readable.from(store.listTopLevel(NEVER)).toArray()
  expect(new Set(top)).toEqual(new Set(['a.txt', 'a/', 'ab/', 'b/']))
})

test.each([0, 249, 250, 251, 1_000])(
  'sorts %i names by merging sorted batches of 200',
  async (length) => {
    const names = Array.from({ length }, (_, at) => `ü\n${(at * 37) % 1_009}`)
    const listAfter = (after = '') => Readable.from(names.filter((name) => name > after))
    const sorted = sortNames(listAfter, await newDirectory(), 200)
    expect(await Readable.from(sorted).toArray()).toEqual(names.toSorted())
  },
)

test('fetches S3 listing pages lazily using continuation tokens', LONG, async () => {
  const queries: unknown[] = []
  const AWS_ENDPOINT_URL = await startMock(({ url = '' }, response) => {
    const query = new URLSearchParams(url.split('?')[1])
    const page = queries.push([query.get('start-after'), query.get('continuation-token')])
    const contents = SORTED.map((name) => `<Contents><Key>p/t/${page}/${name}</Key></Contents>`)
    response.end(
      `<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>token-${page}</NextContinuationToken>${contents.join('')}</ListBucketResult>`,
    )
  })
  const store = await openBucket({ ...STATIC_KEYS, AWS_ENDPOINT_URL })
  for await (const { name } of store.list({ after: 't/2' }, NEVER)) if (name > 't/3') break
  expect(queries).toEqual([
    [null, null],
    ['p/t/2', null],
    [null, 'token-2'],
  ])
})

test('a truncated S3 listing without a continuation token fails', async () => {
  const AWS_ENDPOINT_URL = await startMock((_, response) =>
    response.end('<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>'),
  )
  const store = await openBucket({ ...STATIC_KEYS, AWS_ENDPOINT_URL })
  await expect(list(store)).rejects.toThrow('no continuation token')
})

/** Opens a mock bucket that lists names in the given order, and interprets cursors in that order. */
async function openUnorderedBucket(names: readonly string[], pageSize: number) {
  const AWS_ENDPOINT_URL = await startMock(({ url = '' }, response) => {
    const query = new URLSearchParams(url.split('?')[1])
    const cursor = query.get('continuation-token') ?? query.get('start-after') ?? ''
    const start = names.indexOf(cursor.slice('p/'.length)) + 1
    const page = names.slice(start, start + pageSize)
    const contents = page.map(
      (name) => `<Contents><Key>p/${name}</Key><Size>${name.length}</Size></Contents>`,
    )
    response.end(
      `<ListBucketResult><IsTruncated>${start + pageSize < names.length}</IsTruncated><NextContinuationToken>p/${page.at(-1)}</NextContinuationToken>${contents.join('')}</ListBucketResult>`,
    )
  })
  return await openBucket({ ...STATIC_KEYS, AWS_ENDPOINT_URL })
}

test.each([
  [{}, ['a', 'b', 'b.full', 'c', 'd.full', 'e']],
  [{ after: 'b' }, ['b.full', 'c', 'd.full', 'e']],
  [{ suffix: '.full' }, ['b.full', 'd.full']],
])('sorts the listing %o of a store that lists in another order', async (options, names) => {
  const store = await openUnorderedBucket(['e', 'b', 'd.full', 'a', 'c', 'b.full'], 2)
  expect(await list(store, options)).toEqual(names.map((name) => ({ name, bytes: name.length })))
})

test.each([1, 2, 1_000])(
  'a short sorted page does not hide files of an unordered store (page size %i)',
  async (pageSize) => {
    const store = await openUnorderedBucket(['a', 'd', 'b', 'c'], pageSize)
    expect((await list(store, { after: 'b' })).map(({ name }) => name)).toEqual(['c', 'd'])
  },
)

test('a listing fails once if only a later page is out of order', async () => {
  const store = await openUnorderedBucket([...SORTED, 'a'], SORTED.length)
  await expect(list(store)).rejects.toThrow('does not list objects in name order')
  expect((await list(store)).map(({ name }) => name)).toEqual(['a', ...SORTED])
})

test('an unordered listing accepts any order', async () => {
  const store = await openUnorderedBucket(['b', 'c', 'a'], 2)
  expect((await list(store, { unordered: true })).map(({ name }) => name)).toEqual(['b', 'c', 'a'])
})
