import { expect, test } from 'vitest'
import { requestHead, withOtherTimeout } from '../src/stream/request-head.ts'

function fieldsOf(changes: Readonly<Record<string, string>>): string[] {
  const pseudo = { ':method': 'POST', ':scheme': 'http', ':path': '/a/B' }
  const others = { 'content-type': 'application/grpc', 'grpc-timeout': '5S', token: 'one' }
  return Object.entries({ ...pseudo, ...others, ...changes }).flat()
}

function after(first: string[], next: string[]) {
  return withOtherTimeout({ fields: first, head: requestHead(first)! }, next)
}

test('reuses parsed headers when only grpc-timeout differs', () => {
  const head = after(fieldsOf({}), fieldsOf({ 'grpc-timeout': '70m' }))
  expect(head).toMatchObject({ path: '/a/B', timeoutMs: 70, rejection: null })
})

test.each([{ token: 'other' }, { ':path': '/a/C' }, { 'grpc-timeout': '7x' }, { more: '' }])(
  'does not reuse parsed headers that differ in %o',
  (change) => {
    expect(after(fieldsOf({}), fieldsOf(change))).toBeNull()
    expect(after(fieldsOf(change), fieldsOf({}))).toBeNull()
  },
)
