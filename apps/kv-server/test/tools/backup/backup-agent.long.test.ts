/**
 * Deployment tests for the bundled `coracle backup`: global flags, probes, certificates and IAM
 * roles.
 */
import { once } from 'node:events'
import { rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import { startProgram } from '@coracle/tooling-processes/program'
import { freePorts } from '@coracle/tooling-test-support'
import { expect, onTestFinished, test } from 'vitest'
import { Authority } from '../../support/authority.ts'
import { builtProgram, startCluster } from '../../support/members.ts'

test('the readiness probe fails until the agent can access both the cluster and the archive', async () => {
  using authority = new Authority()
  const own = authority.issue()
  await using cluster = await startCluster({
    size: 1,
    secure: { clients: true },
    flags: [
      `--cert-file=${own.certFile}`,
      `--key-file=${own.keyFile}`,
      `--trusted-ca-file=${authority.caFile}`,
      '--client-cert-auth',
    ],
    options: () => ({ tls: { ca: authority.ca, cert: own.cert, key: own.key } }),
  })
  const expired = authority.issue({
    commonName: 'agent',
    notAfter: new Date('2020-02-01'),
  })
  const archive = authority.write('archive', 'not a directory')
  const [port] = await freePorts(1)
  const agent = startProgram(process.execPath, [
    builtProgram('main'),
    '--endpoints',
    cluster.members[0]!.url,
    `--cacert=${authority.caFile}`,
    `--cert=${expired.certFile}`,
    `--key=${expired.keyFile}`,
    '--command-timeout=2s',
    'backup',
    'run',
    `--to=${archive}`,
    '--interval=100ms',
    `--listen-health=127.0.0.1:${port}`,
  ])
  let log = ''
  agent.child.stderr.on('data', (text: string) => (log += text))
  const probe = async (path: string): Promise<string> => {
    const response = await fetch(`http://127.0.0.1:${port}${path}`)
    return `${response.status} ${await response.text()}`
  }
  await expect.poll(() => probe('/readyz')).toContain('503 cannot read')
  expect(await probe('/livez')).toBe('200 ok\n')

  authority.write('agent.pem', 'partially written')
  await expect.poll(() => log).toContain('the previous ones stay in use')
  authority.issue({ commonName: 'agent' })
  await expect.poll(() => probe('/readyz')).toContain('503 the backup is failing')
  await rm(archive)
  await expect.poll(() => probe('/readyz')).toBe('200 ok\n')
  agent.child.kill('SIGTERM')
  expect((await agent.ended).code).toBe(0)
})

// The AWS SDK imports credential providers dynamically, and bundling can break those imports.
test.each(['profile', 'container', 'web'] as const)(
  'the bundled AWS SDK loads credentials from the %s provider',
  async (kind) => {
    using files = new Authority()
    const [port] = await freePorts(1)
    const url = `http://127.0.0.1:${port}`
    const Expiration = new Date(Date.now() + 3_600_000).toISOString()
    let signature = ''
    const mock = createServer((request, response) => {
      signature = request.headers.authorization ?? ''
      if (request.url === '/role')
        response.end(
          JSON.stringify({
            AccessKeyId: 'container',
            SecretAccessKey: 's',
            Token: 't',
            Expiration,
          }),
        )
      else if (request.method === 'POST')
        response.end(
          `<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>web</AccessKeyId><SecretAccessKey>s</SecretAccessKey><Expiration>${Expiration}</Expiration></Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`,
        )
      else response.end('<ListBucketResult/>')
    })
    onTestFinished(() => mock.close().closeAllConnections())
    await once(mock.listen(port, '127.0.0.1'), 'listening')
    const profile = '[default]\naws_access_key_id = profile\naws_secret_access_key = s\n'
    const variables = {
      profile: { AWS_SHARED_CREDENTIALS_FILE: files.write('credentials', profile) },
      container: { AWS_CONTAINER_CREDENTIALS_FULL_URI: `${url}/role` },
      web: {
        AWS_ROLE_ARN: 'arn:aws:iam::123456789012:role/backup',
        AWS_WEB_IDENTITY_TOKEN_FILE: files.write('token', 'token'),
      },
    }
    const { ended } = startProgram(
      process.execPath,
      [builtProgram('main'), '--endpoints', url, 'backup', 'list', '--from=s3://bucket/p'],
      { AWS_ENDPOINT_URL: url, ...variables[kind] },
    )
    expect((await ended).stderr).toContain('has no backups')
    expect(signature).toContain(`Credential=${kind}/`)
  },
)
