// A preload script that injects a fault when the file `<data directory>.<fault>` appears. It deletes
// the file once the fault is in effect.
import fs from 'node:fs'
import { createRequire, syncBuiltinESMExports } from 'node:module'

const FAULTS = {
  'io-error': () => failWrites('EIO', 'Input/output error'),
  'full-disk': () => failWrites('ENOSPC', 'No space left on device'),
  'six-minutes'() {
    const now = performance.now.bind(performance)
    performance.now = () => now() + 360_000
  },
}

let failure = null

function failWrites(code, description) {
  failure = () => Object.assign(new Error(`${code}: ${description}`), { code })

  // LevelDB writes in native code, so its errors must come from the binding.
  const { ClassicLevel } = createRequire(import.meta.url)('classic-level')
  const { _chainedBatch: createBatch } = ClassicLevel.prototype
  const error = Object.assign(new Error(`IO error: ${description}`), { code: 'LEVEL_IO_ERROR' })
  ClassicLevel.prototype._chainedBatch = function () {
    return Object.assign(createBatch.call(this), { _write: () => Promise.reject(error) })
  }
}

// `storage-file` keeps references to these functions, so replace them before it loads.
const { fdatasync, fdatasyncSync } = fs
fs.fdatasync = (file, done) => (failure === null ? fdatasync(file, done) : done(failure()))
fs.fdatasyncSync = (file) => {
  if (failure !== null) throw failure()
  fdatasyncSync(file)
}
syncBuiltinESMExports()

// A worker thread inherits this script, but not the arguments.
const dataDir = process.argv.join('\n').match(/^--data-dir=(.*)$/m)?.[1]
if (dataDir !== undefined)
  setInterval(() => {
    for (const [name, inject] of Object.entries(FAULTS)) {
      if (!fs.existsSync(`${dataDir}.${name}`)) continue
      inject()
      fs.rmSync(`${dataDir}.${name}`)
    }
  }, 20).unref()
