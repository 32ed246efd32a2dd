/**
 * Parses `--feature-gates`. All etcd gates are accepted, but only `InitialCorruptCheck` has an
 * effect.
 */
import { InvalidArgumentError } from 'commander'
import { booleanIn, type Flag } from './kinds.ts'

/** Maps feature gate names to their enabled state. */
export type FeatureGates = ReadonlyMap<string, boolean>

export interface FeatureSettings {
  readonly 'feature-gates': FeatureGates
}

export const CORRUPT_CHECK = 'InitialCorruptCheck'

const KNOWN = new Set([
  CORRUPT_CHECK,
  'AllAlpha',
  'AllBeta',
  'StopGRPCServiceOnDefrag',
  'CompactHashCheck',
  'LeaseCheckpoint',
  'LeaseCheckpointPersist',
  'SetMemberLocalAddr',
  'TxnModeWriteWithSharedBuffer',
  'FastLeaseKeepAlive',
  'PriorityRequest',
  'NonBlockingDefrag',
])

export const FEATURE_FLAGS: { readonly 'feature-gates': Flag<FeatureGates> } = {
  'feature-gates': {
    value: 'Name=true,...',
    default: '',
    parse: (text) => new Map(text === '' ? [] : text.split(',').map(parseGate)),
    help: `etcd feature gates; ${CORRUPT_CHECK}=true is equivalent to --initial-corrupt-check`,
  },
}

/** Returns the configured feature gates that Coracle ignores. */
export function ignoredGates(gates: FeatureGates): readonly string[] {
  return [...gates.keys()].filter((name) => name !== CORRUPT_CHECK)
}

function parseGate(text: string): [string, boolean] {
  const [name = '', value = ''] = text.split('=').map((part) => part.trim())
  if (!KNOWN.has(name))
    throw new InvalidArgumentError(`must name feature gates of etcd, not '${name}'`)
  try {
    return [name, booleanIn(value)]
  } catch {
    throw new InvalidArgumentError(`must be ${name}=true or ${name}=false`)
  }
}
