import { builtinModule } from '../platform/builtin.ts'

/**
 * Whether an error, or one of its causes, is one of these system errors. Compares the number too, because
 * Node.js has no code for some errors, such as `EDQUOT`, and `EOPNOTSUPP` on macOS.
 */
export function hasErrorCode(error: unknown, codes: readonly string[]): boolean {
  if (typeof error !== 'object' || error === null) return false
  const { code, errno, cause } = error as Readonly<Record<string, unknown>>
  const numbers: Readonly<Record<string, number>> | undefined =
    builtinModule?.('node:os').constants.errno
  const matches = (name: string): boolean =>
    code === name || (typeof errno === 'number' && -errno === numbers?.[name])
  return codes.some(matches) || hasErrorCode(cause, codes)
}
