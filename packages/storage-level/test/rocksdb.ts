/**
 * The binding is not a dependency of the workspace. To run its tests, install it elsewhere, and set
 * CORACLE_ROCKSDB to the absolute path of that project.
 */
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { levelStorage } from '../src/index.ts'
import type { RocksDbBinding } from '../src/rocksdb-binding.ts'

const project = process.env['CORACLE_ROCKSDB'] ?? ''

export const hasRocksDb: boolean = project !== ''

export function loadBinding(): RocksDbBinding {
  return createRequire(join(project, 'package.json'))('@harperfast/rocksdb-js') as RocksDbBinding
}

export const rocksStorage: typeof levelStorage = (options) =>
  levelStorage({ ...options, rocksdb: loadBinding() })
