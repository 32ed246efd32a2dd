/** What an s3:// address and the AWS variables say. */
import type { S3ClientConfig } from '@aws-sdk/client-s3'
import { BackupError } from '../base/error.ts'

export type Variables = Readonly<Record<string, string | undefined>>

export interface S3Settings {
  readonly bucket: string
  /** Empty, or ends with a slash. */
  readonly prefix: string
  readonly client: S3ClientConfig
}

/** Throws a RangeError for a wrong address, which it does not repeat: it may have credentials in it. */
export function resolveS3(address: string, variables: Variables): S3Settings {
  const [, bucket, path = ''] = /^s3:\/\/([\w.-]+)(\/[^?#]*)?$/i.exec(address) ?? []
  if (bucket === undefined)
    throw new RangeError(
      'the address of a bucket is s3://BUCKET/PREFIX. Credentials and the endpoint belong into the AWS variables',
    )
  // A secret that was made from a file often ends with a line feed.
  const read = (name: string): string | undefined => variables[`AWS_${name}`]?.trim() || undefined
  const [accessKeyId, secretAccessKey] = [read('ACCESS_KEY_ID'), read('SECRET_ACCESS_KEY')]
  if (accessKeyId === undefined || secretAccessKey === undefined)
    throw new BackupError(
      'UNAVAILABLE',
      `${address} needs credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY`,
    )
  const sessionToken = read('SESSION_TOKEN')
  const endpoint = read('ENDPOINT_URL_S3') ?? read('ENDPOINT_URL')
  if (endpoint !== undefined && !/^https?:\/\/[^@]+$/i.test(endpoint))
    throw new RangeError('AWS_ENDPOINT_URL must be like https://HOST:PORT, without credentials')
  const folders = path.split('/').filter((folder) => folder !== '')
  return {
    bucket,
    prefix: folders.map((folder) => `${folder}/`).join(''),
    client: {
      // With these given, the library asks neither a file nor the metadata service of a machine.
      credentials: { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) },
      region: read('REGION') ?? read('DEFAULT_REGION') ?? 'us-east-1',
      defaultsMode: 'standard',
      ...(endpoint === undefined
        ? { followRegionRedirects: true }
        : { endpoint, forcePathStyle: true }),
      // Not every store knows the newer checksums. All know Content-MD5.
      requestChecksumCalculation: 'WHEN_REQUIRED',
      responseChecksumValidation: 'WHEN_REQUIRED',
    },
  }
}
