import type { KvFailure } from './types.ts'

export function failure(code: KvFailure['code']): KvFailure {
  return { type: 'failure', code }
}
