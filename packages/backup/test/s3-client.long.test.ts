/** Tests S3 credentials, URL styles and timeouts against local mock servers. */
import { randomBytes } from 'node:crypto'
import dns from 'node:dns'
import { writeFile } from 'node:fs/promises'
import { ClientRequest } from 'node:http'
import { join } from 'node:path'
import { buffer, text } from 'node:stream/consumers'
import { afterEach, expect, test, vi } from 'vitest'
import { list, openBucket, startMock, STATIC_KEYS } from './store-support.ts'
import { NEVER, newDirectory } from './support.ts'

const HOUR_MS = 3_600_000

afterEach(() => {
  vi.unstubAllEnvs().useRealTimers().restoreAllMocks()
})

/** Opens a mock bucket that records the access key and URL of each request. */
async function openRecordingBucket(variables: Readonly<Record<string, string>>) {
  const [keys, urls]: [unknown[], string[]] = [[], []]
  const endpoint = await startMock(({ headers, url }, response) => {
    keys.push(/Credential=([^/]*)/.exec(headers.authorization ?? '')?.[1])
    urls.push(`${headers.host}${url}`)
    response.end('<ListBucketResult/>')
  })
  const { lookup } = dns
  vi.spyOn(dns, 'lookup').mockImplementation(((_: string, options: object, done: () => void) =>
    lookup('127.0.0.1', options, done)) as never)
  vi.stubEnv('AWS_ENDPOINT_URL_S3', endpoint.replace('127.0.0.1', 'localhost'))
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value)
  return { store: await openBucket(process.env), keys, urls }
}

function inOneHour(): string {
  return new Date(Date.now() + HOUR_MS).toISOString()
}

test('refreshes expired web identity credentials using the latest token file', async () => {
  const tokenFile = join(await newDirectory(), 'token')
  const { store, keys } = await openRecordingBucket({
    AWS_ROLE_ARN: 'arn:aws:iam::123456789012:role/backup',
    AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile,
    AWS_ENDPOINT_URL_STS: await startMock(async (request, response) => {
      const token = new URLSearchParams(await text(request)).get('WebIdentityToken')
      response.end(
        `<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>${token}</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken><Expiration>${inOneHour()}</Expiration></Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`,
      )
    }),
  })
  await writeFile(tokenFile, 'first')
  await list(store)
  await writeFile(tokenFile, 'second')
  await list(store)
  vi.setSystemTime(Date.now() + 2 * HOUR_MS)
  await list(store)
  expect(keys).toEqual(['first', 'first', 'second'])
})

test('container role credentials are refreshed after they expire', async () => {
  let issued = 0
  const { store, keys } = await openRecordingBucket({
    AWS_CONTAINER_CREDENTIALS_FULL_URI: await startMock((_, response) => {
      const rest = { SecretAccessKey: 's', Token: 't', Expiration: inOneHour() }
      response.end(JSON.stringify({ AccessKeyId: `role-${++issued}`, ...rest }))
    }),
  })
  await list(store)
  vi.setSystemTime(Date.now() + 2 * HOUR_MS)
  await list(store)
  expect(keys).toEqual(['role-1', 'role-2'])
})

test('reads a rotated credentials file when the bucket rejects the previous keys', async () => {
  const file = join(await newDirectory(), 'credentials')
  const keys: unknown[] = []
  let valid = ''
  const rotate = (id: string) =>
    writeFile(file, `[default]\naws_access_key_id=${(valid = id)}\naws_secret_access_key=s\n`)
  const endpoint = await startMock(async (request, response) => {
    await buffer(request)
    keys.push(/Credential=([^/]*)/.exec(request.headers.authorization ?? '')?.[1])
    if (keys.at(-1) === valid) response.end()
    else response.writeHead(403).end('<Error><Code>InvalidAccessKeyId</Code></Error>')
  })
  vi.stubEnv('AWS_ENDPOINT_URL_S3', endpoint).stubEnv('AWS_SHARED_CREDENTIALS_FILE', file)
  const store = await openBucket(process.env)
  for (const [id, bytes] of [
    ['first', 1],
    ['second', 1 << 20],
    ['third', 1 << 20],
    ['fourth', 1],
  ] as const) {
    await rotate(id)
    await store.write('file', [Buffer.alloc(bytes)], NEVER)
    expect(keys.at(-1)).toBe(id)
  }
  valid = 'revoked'
  keys.length = 0
  await expect(store.remove('file', NEVER)).rejects.toThrow('InvalidAccessKeyId')
  expect(keys).toEqual(['fourth'])
})

test('the error for missing credentials says which variables to set', async () => {
  expect(process.env['AWS_EC2_METADATA_DISABLED']).toBe('true')
  const { store } = await openRecordingBucket({})
  await expect(list(store)).rejects.toThrow('Set AWS_ACCESS_KEY_ID')
})

test('rejects an access key ID without a secret key', async () => {
  await expect(openRecordingBucket({ AWS_ACCESS_KEY_ID: 'id' })).rejects.toThrow('set both')
})

test.each([
  ['', /^localhost:\d+\/bucket\/p\/file/],
  ['"false"\r', /^bucket\.localhost:\d+\/p\/file/],
])('AWS_S3_FORCE_PATH_STYLE=%j selects URLs like %s', async (AWS_S3_FORCE_PATH_STYLE, url) => {
  const { store, urls } = await openRecordingBucket({ ...STATIC_KEYS, AWS_S3_FORCE_PATH_STYLE })
  await store.remove('file', NEVER)
  expect(urls).toEqual([expect.stringMatching(url)])
})

test('resends the complete body when a large upload is retried', async () => {
  const [content, intact] = [randomBytes(1 << 20), [] as boolean[]]
  const AWS_ENDPOINT_URL = await startMock(async (request, response) => {
    const attempt = intact.push(content.equals(await buffer(request)))
    response.writeHead(attempt === 1 ? 503 : 200).end()
  })
  const write = vi.spyOn(ClientRequest.prototype, 'write')
  await (await openBucket({ ...STATIC_KEYS, AWS_ENDPOINT_URL })).write('file', [content], NEVER)
  expect(intact).toEqual([true, true])
  expect(write).toHaveBeenCalledTimes(2 * 16)
})

test('a stalled large upload fails after four times the idle timeout', async () => {
  const AWS_ENDPOINT_URL = await startMock(() => {})
  const store = await openBucket({ ...STATIC_KEYS, AWS_ENDPOINT_URL }, 50)
  // Retry, because on a busy machine the connection timeout may fire before the idle timeout.
  await expect
    .poll(() => store.write('file', [Buffer.alloc(7 << 20)], NEVER).catch(String))
    .toContain('200 ms of inactivity')
})
