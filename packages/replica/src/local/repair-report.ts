/** Saves diagnostics after a replica recovers from divergence. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { stepToProperty } from '../codec/children.ts'
import { decode } from '../codec/decode.ts'
import type { Encoded } from '../codec/encode.ts'
import { isSame, pack } from '../codec/packed.ts'
import type { Settings } from '../options.ts'
import type { Replicated } from '../state/interpreter.ts'
import type { Alarms } from './alarms.ts'
import type { StateSize } from './size.ts'

/**
 * File name for the dump of a diverged state. Must be a dotfile, because the storage layer rejects
 * other unrecognised files in the data directory.
 */
const FILE = '.diverged.cbor'
/**
 * Maximum state size for computing a diff. Diffing a larger state would block the event loop for
 * too long.
 */
const MAX_COMPARED_BYTES = 256 << 10

interface Repair {
  /**
   * The state that was discarded because it diverged. `encoded` is null if the state could not be
   * encoded.
   */
  readonly discarded: { readonly state: object; readonly encoded: Encoded | null }
  readonly state: object
  readonly size: StateSize
}

export function reportRepair(repair: Repair, alarms: Alarms, settings: Settings): void {
  const { encoded } = repair.discarded
  const cause = alarms.raised.find(({ type }) => type === 'diverged')?.message
  const message = `${cause}. This replica adopted the cluster's state${locate(repair)}`
  if (encoded === null) return alarms.raise('diverged', message)
  const readState = (): unknown => (decode(Buffer.concat(encoded.chunks)) as Replicated).state
  if (settings.location === undefined) return alarms.raise('diverged', message, { readState })
  const path = join(settings.location, FILE)
  alarms.raise('diverged', `${message}, and saves its previous state to ${path}`, { readState })
  writeFile(path, encoded.chunks, { mode: 0o600 }).catch((error: Error) =>
    settings.log({ level: 'warn', type: 'copy-failed', message: error.message }),
  )
}

/** Names only the top-level field, because values and nested keys can contain user data. */
function locate({ discarded, state, size }: Repair): string {
  if (Math.max(size.bytes, discarded.encoded?.bytes ?? Infinity) > MAX_COMPARED_BYTES) return ''
  try {
    const field = Object.keys({ ...state, ...discarded.state }).find((key) => {
      const packField = (root: object) => pack(Reflect.get(root, key), 'state')
      return !isSame(packField(state), packField(discarded.state))
    })
    return field === undefined ? '' : `, which differed at state${stepToProperty(field)}`
  } catch {
    // The diff failed because the state contains a value that cannot be encoded. The
    // `state-invalid` alarm reports that problem.
    return ''
  }
}
