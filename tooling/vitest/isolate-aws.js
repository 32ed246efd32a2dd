/**
 * Prevents the AWS SDK from loading real credentials from the developer's profiles or from a
 * metadata service. Runs before each test file. Child processes inherit these settings.
 */
import { join } from 'node:path'

const MISSING_FILE = join(import.meta.dirname, 'no-aws-profiles')

export function isolateAws() {
  for (const name of Object.keys(process.env))
    if (name.startsWith('AWS_')) Reflect.deleteProperty(process.env, name)

  Object.assign(process.env, {
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_CONFIG_FILE: MISSING_FILE,
    AWS_SHARED_CREDENTIALS_FILE: MISSING_FILE,
    AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED: 'true',
  })
}
