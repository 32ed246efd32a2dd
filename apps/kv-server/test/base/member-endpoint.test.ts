import { expect, test } from 'vitest'
import { withEndpoint } from '../../src/base/member-endpoint.ts'

const tls = {}
const user = { name: 'root', password: 'secret' }

test.for([{ user }, { metadata: { token: 'secret' } }])(
  'with TLS options, credentials are not sent to an advertised plaintext URL (%j)',
  (login) => {
    expect(withEndpoint({ tls, ...login }, 'http://a:1')).toEqual({
      tls,
      ...login,
      endpoints: 'https://a:1',
    })
  },
)

test('an advertised plaintext URL is used if there are no credentials, or no TLS options', () => {
  expect(withEndpoint({ tls }, 'http://a:1')).toEqual({ endpoints: 'http://a:1' })
  expect(withEndpoint({ user }, 'http://a:1')).toEqual({ user, endpoints: 'http://a:1' })
})
