/** Worker option validation. */
import { checkInteger, checkLimit, checkOptions, checkSignal } from '../base/checks.ts'
import type { WorkOptions } from './definition.ts'

export type WorkSettings = Required<Omit<WorkOptions, 'signal'>>

/**
 * Validates the options and applies defaults. Throws a TypeError or RangeError for an invalid
 * option.
 */
export function resolveWorkOptions(options: WorkOptions): WorkSettings {
  checkOptions('the options of work', options, [
    'concurrency',
    'concurrencyPerGroup',
    'timeoutMs',
    'maxAttempts',
    'backoffMs',
    'ttl',
    'signal',
  ])
  const { concurrency = 1, concurrencyPerGroup = Infinity, timeoutMs = Infinity } = options
  const { maxAttempts = 10, backoffMs = 1_000, ttl = 10, signal } = options
  checkInteger('concurrency', concurrency, 1)
  checkLimit('concurrencyPerGroup', concurrencyPerGroup, 1)
  checkLimit('timeoutMs', timeoutMs, 1)
  checkLimit('maxAttempts', maxAttempts, 1)
  checkInteger('backoffMs', backoffMs, 0)
  checkInteger('ttl', ttl, 1)
  checkSignal(signal)
  return { concurrency, concurrencyPerGroup, timeoutMs, maxAttempts, backoffMs, ttl }
}
