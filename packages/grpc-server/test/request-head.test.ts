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

test('a call that differs in its timeout alone reuses the head before it', () => {
  const head = after(fieldsOf({}), fieldsOf({ 'grpc-timeout': '70m' }))
  expect(head).toMatchObject({ path: '/a/B', timeoutMs: 70, refusal: null })
})

test.each([{ token: 'other' }, { ':path': '/a/C' }, { 'grpc-timeout': '7x' }, { more: '' }])(
  'calls that differ in %o share nothing',
  (change) => {
    expect(after(fieldsOf({}), fieldsOf(change))).toBeNull()
    expect(after(fieldsOf(change), fieldsOf({}))).toBeNull()
  },
)
