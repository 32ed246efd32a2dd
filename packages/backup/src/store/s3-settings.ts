/** Builds S3 client settings from an s3:// URL and the AWS environment variables. */
import type { S3ClientConfig } from '@aws-sdk/client-s3'
import { BackupError } from '../base/error.ts'
import type { Variables } from './store.ts'

export interface S3Settings {
  readonly bucket: string
  /** The object key prefix. It ends with a slash unless it is empty. */
  readonly prefix: string
  readonly client: S3ClientConfig
  /** A temporary directory, used to sort large listings if the store does not sort them. */
  readonly scratch?: string
}

const ADDRESS = /^s3:\/\/([\w.-]+)(\/[^?#]*)?$/i

export function isS3Address(address: string): boolean {
  return ADDRESS.test(address)
}

/**
 * Throws a RangeError for an invalid URL. The message omits the URL, which may contain credentials.
 */
export function resolveS3(address: string, variables: Variables): S3Settings {
  const [, bucket, path = ''] = ADDRESS.exec(address) ?? []
  if (bucket === undefined)
    throw new RangeError(
      'the address of a bucket must be s3://BUCKET/PREFIX. Set the credentials and endpoint in the AWS environment variables',
    )
  const read = (name: string): string | undefined => readVariable(variables, name)
  const endpoint = read('ENDPOINT_URL_S3') ?? read('ENDPOINT_URL')
  if (endpoint !== undefined && !/^https?:\/\/[^@]+$/i.test(endpoint))
    throw new RangeError('AWS_ENDPOINT_URL must be like https://HOST:PORT, without credentials')
  const pathStyle = read('S3_FORCE_PATH_STYLE') ?? String(endpoint !== undefined)
  if (!/^(?:true|false|1|0)$/i.test(pathStyle))
    throw new RangeError('AWS_S3_FORCE_PATH_STYLE must be true or false')
  const directories = path.split('/').filter((directory) => directory !== '')
  return {
    bucket,
    prefix: directories.map((directory) => `${directory}/`).join(''),
    client: {
      ...resolveCredentials(address, variables),
      region: read('REGION') ?? read('DEFAULT_REGION') ?? 'us-east-1',
      defaultsMode: 'standard',
      ...(endpoint === undefined ? { followRegionRedirects: true } : { endpoint }),
      forcePathStyle: /^[t1]/i.test(pathStyle),
      // Some S3-compatible stores lack the newer checksum algorithms, but all support Content-MD5.
      requestChecksumCalculation: 'WHEN_REQUIRED',
      responseChecksumValidation: 'WHEN_REQUIRED',
    },
  }
}

/**
 * Returns the static credentials from the environment variables. If there are none, the AWS SDK
 * uses its default provider chain, which also refreshes temporary credentials.
 */
function resolveCredentials(
  address: string,
  variables: Variables,
): Pick<S3ClientConfig, 'credentials'> & { readonly ignoreCache?: boolean } {
  const [accessKeyId, secretAccessKey, sessionToken] = [
    'ACCESS_KEY_ID',
    'SECRET_ACCESS_KEY',
    'SESSION_TOKEN',
  ].map((name) => readVariable(variables, name))
  if (accessKeyId && secretAccessKey)
    return { credentials: { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) } }
  // Fall back to the SDK's provider chain only if the caller did not pass a custom `env`. The chain
  // reads `process.env`, so it could authenticate as the wrong identity.
  const isAmbient = variables === process.env
  // Without `ignoreCache`, the SDK reads each profile file only once per process.
  if (isAmbient && !accessKeyId && !secretAccessKey) return { ignoreCache: true }
  throw new BackupError(
    'UNAVAILABLE',
    `${address} needs credentials: set both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or ${isAmbient ? 'neither' : 'omit the env option'} to use an IAM role or a profile`,
  )
}

/**
 * Reads an `AWS_*` variable, and strips surrounding whitespace and quotes. Secrets created from
 * files often end with a newline, and `docker run --env-file` does not remove quotes.
 */
function readVariable(variables: Variables, name: string): string | undefined {
  return unquote(variables[`AWS_${name}`] ?? '') || undefined
}

/** Removes surrounding whitespace and one pair of quotes. */
export function unquote(value: string): string {
  return value.trim().replace(/^(["'])(.*)\1$/s, '$2')
}
