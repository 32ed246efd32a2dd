/** Checks that options and arguments can be sent to the worker thread. */
import { resolve } from 'node:path'
import type { ClusterOptions, MemberOptions } from '../../options.ts'

type Name = keyof MemberOptions<unknown>

const ALTERNATIVES: Partial<Record<Name, string>> = {
  storage: 'use location',
  network: 'use host:port addresses',
  transport: 'use the default TCP transport',
  environment: 'use the system clock',
  wrapStorage: 'use onWrite',
}

const ON_MAIN_THREAD = new Set<Name>([
  'stateMachine',
  'log',
  'trace',
  'signal',
  'space',
  'wrapNetwork',
  'openChannel',
  'onWrite',
  'workerThread',
])

/** Copies the options for the worker thread. Throws a TypeError if an option cannot be cloned. */
export function cloneOptions(options: MemberOptions<unknown>): ClusterOptions {
  const cloned: Record<string, unknown> = {}
  for (const [name, value] of Object.entries(options) as [Name, unknown][]) {
    if (value === undefined || ON_MAIN_THREAD.has(name)) continue
    if (name in ALTERNATIVES)
      throw new TypeError(
        `${name} cannot be passed to a worker thread: ${ALTERNATIVES[name]}, or remove workerThread`,
      )
    cloned[name] = clone(name, value)
  }
  // Make the path absolute, because the working directory may change before the worker starts.
  const { location } = options
  if (typeof location === 'string' && location !== '') cloned['location'] = resolve(location)
  return cloned
}

/**
 * Clones an argument before it is queued for the worker thread. Calls are sent in batches, so a
 * value that cannot be cloned would otherwise fail the entire batch.
 */
export function clone<Value>(name: string, value: Value): Value {
  if (typeof value === 'string') return value
  try {
    return structuredClone(value)
  } catch (cause) {
    throw new TypeError(
      `${name} cannot be passed to a worker thread: use plain data without functions, or remove workerThread`,
      { cause },
    )
  }
}
