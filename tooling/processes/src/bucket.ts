/** A SeaweedFS S3 bucket behind a fault-injecting proxy. */
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { setTimeout } from 'node:timers/promises'
import { freePorts, until } from '@coracle/tooling-test-support'
import { type BucketFiles, bucketFiles } from './bucket-files.ts'
import { Child } from './child.ts'

/**
 * A fault that the proxy can inject into an S3 request:
 *
 * - `fail`: responds with 503.
 * - `hang`: never responds.
 * - `lose`: applies the request but drops the response.
 * - `cut`: closes the connection halfway through the response.
 * - `stall`: hangs halfway through the response.
 * - `slow`: delays the request by 200 ms.
 * - `very-slow`: delays the request by 3 s.
 */
export type BucketFault = 'fail' | 'hang' | 'lose' | 'cut' | 'stall' | 'slow' | 'very-slow'

export interface Bucket extends AsyncDisposable {
  /** The bucket URL, `s3://NAME`. */
  readonly address: string
  /** Environment variables that restrict the AWS SDK to this local endpoint. */
  readonly variables: Readonly<Record<string, string>>
  /** A log of received requests, as `METHOD path`. */
  readonly requests: readonly string[]
  readonly files: BucketFiles
  /** Called for each request to choose the fault to inject. */
  fault: (request: string) => BucketFault | null
}

const HOST = '127.0.0.1'
const NAME = 'backups'
const CREDENTIALS = { accessKey: 'id-of-the-test', secretKey: 'secret-of-the-test' }
const SERVICES = ['master', 'volume', 'filer', 's3']

/**
 * Starts SeaweedFS, which requires `weed` on the PATH. Disposal kills the server and deletes its
 * data.
 */
export async function startBucket(): Promise<Bucket> {
  const directory = await mkdtemp(join(tmpdir(), 'coracle-bucket-'))
  const [proxyPort = 0, ...ports] = await freePorts(1 + 2 * SERVICES.length)
  const portOf = (service: string): number => ports[2 * SERVICES.indexOf(service)] ?? 0
  const identities = [{ name: 'test', credentials: [CREDENTIALS], actions: ['Admin'] }]
  await writeFile(join(directory, 's3.json'), JSON.stringify({ identities }))
  const weed = new Child([
    'weed',
    '-logtostderr',
    'server',
    '-s3',
    `-ip=${HOST}`,
    `-dir=${directory}`,
    `-s3.config=${join(directory, 's3.json')}`,
    '-s3.port.iceberg=0',
    '-master.telemetry=false',
    '-master.volumeSizeLimitMB=256',
    '-volume.max=100',
    ...['filer', 's3'].map((each) => `-${each}.localSocket=${join(directory, `${each}.sock`)}`),
    ...SERVICES.flatMap((each, at) => [
      `-${each}.port=${ports[2 * at]}`,
      `-${each}.port.grpc=${ports[2 * at + 1]}`,
    ]),
  ])
  const requests: string[] = []
  const proxy = createServer((from, to) => {
    const line = `${from.method} ${from.url}`
    requests.push(line)
    pass({ from, to, port: portOf('s3') }, bucket.fault(line)).catch(() => to.destroy())
  })
  const bucket: Bucket = {
    address: `s3://${NAME}`,
    variables: {
      AWS_ENDPOINT_URL: `http://${HOST}:${proxyPort}`,
      AWS_ENDPOINT_URL_S3: `http://${HOST}:${proxyPort}`,
      AWS_ACCESS_KEY_ID: CREDENTIALS.accessKey,
      AWS_SECRET_ACCESS_KEY: CREDENTIALS.secretKey,
      AWS_SESSION_TOKEN: '',
      AWS_REGION: 'us-east-1',
      AWS_EC2_METADATA_DISABLED: 'true',
    },
    requests,
    files: bucketFiles(`http://${HOST}:${portOf('filer')}/buckets/${NAME}`),
    fault: () => null,
    async [Symbol.asyncDispose]() {
      proxy.close().closeAllConnections()
      await weed[Symbol.asyncDispose]()
      await rm(directory, { recursive: true, force: true })
    },
  }
  const ask = (service: string, path: string, method: string): Promise<Response | null> =>
    fetch(`http://${HOST}:${portOf(service)}${path}`, { method }).catch(() => null)
  const serves = async (): Promise<void> => {
    await once(proxy.listen(proxyPort, HOST), 'listening')
    // SeaweedFS treats each directory under /buckets as a bucket.
    await until(async () => (await ask('filer', `/buckets/${NAME}/`, 'POST'))?.ok ?? false)
    await until(() => ask('s3', '/status', 'GET'))
  }
  await weed.started(serves()).catch(async (error: unknown) => {
    await bucket[Symbol.asyncDispose]()
    throw error
  })
  return bucket
}

interface Exchange {
  readonly from: IncomingMessage
  readonly to: ServerResponse
  readonly port: number
}

async function pass({ from, to, port }: Exchange, fault: BucketFault | null): Promise<void> {
  const body = await buffer(from)
  if (fault === 'hang') return
  if (fault === 'fail') {
    to.writeHead(503).end('<Error><Code>SlowDown</Code><Message>later</Message></Error>')
    return
  }
  if (fault === 'slow') await setTimeout(200)
  if (fault === 'very-slow') await setTimeout(3_000)
  const { method, url: path, headers } = from
  const sent = request({ host: HOST, port, method, path, headers }).end(body)
  const [response] = (await once(sent, 'response')) as [IncomingMessage]
  const answer = await buffer(response)
  to.writeHead(response.statusCode ?? 502, response.headers)
  const half = answer.subarray(0, answer.length >> 1)
  if (fault === 'lose') to.destroy()
  else if (fault === 'cut') to.write(half, () => to.destroy())
  else if (fault === 'stall') to.write(half)
  else to.end(answer)
}
