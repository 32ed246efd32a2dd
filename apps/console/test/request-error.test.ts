import { expect, test } from 'vitest'
import { RequestError } from '../src/data/request-error.ts'

test.each([
  [403, 'application/json; charset=utf-8', '{"reason":"denied","message":"no"}', 'denied', 'no'],
  [413, 'text/html', '<title>413 Request Too Large</title>', 'refused', '413: Request Too Large)'],
  [421, 'text/plain', 'not in --host-whitelist\n', 'refused', '421: not in --host-whitelist)'],
  [401, 'application/json', 'Unauthorized', 'refused', '(HTTP 401: Unauthorized)'],
  [502, 'text/html', '<h1>Oops</h1>', 'disconnected', '(HTTP 502)'],
])(
  'extracts the error from an HTTP %i response of type %s',
  async (status, type, body, reason, message) => {
    const response = new Response(body, { status, headers: { 'content-type': type } })
    expect(await RequestError.read(response)).toMatchObject({
      reason,
      message: expect.stringContaining(message),
    })
  },
)

test.each([
  [503, '{"reason":"unavailable","outcome":"not-applied"}', 'not-applied'],
  [503, '{"reason":"unavailable","outcome":"unknown"}', 'unknown'],
  [413, 'from a proxy', 'not-applied'],
  [504, 'from a proxy', 'unknown'],
])('the outcome of HTTP %i with the body %s is %s', async (status, body, outcome) => {
  const response = new Response(body, { status, headers: { 'content-type': 'application/json' } })
  expect((await RequestError.read(response)).outcome).toBe(outcome)
})
