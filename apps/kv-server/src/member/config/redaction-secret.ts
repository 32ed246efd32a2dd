import { readFile } from 'node:fs/promises'
import { explain } from '../../base/log/explain.ts'
import { OperatorError } from '../../base/operator-error.ts'
import { decodeText } from '../../base/text/text-file.ts'

/** Reads `--log-redaction-secret-file` and trims surrounding whitespace. */
export async function loadRedactionSecret(path: string | null): Promise<string | undefined> {
  try {
    return path === null ? undefined : decodeText(await readFile(path)).trim()
  } catch (error) {
    throw new OperatorError(`--log-redaction-secret-file: ${explain(error)}`)
  }
}
