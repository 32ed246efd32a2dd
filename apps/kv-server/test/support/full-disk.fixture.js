// A preload script that simulates a full disk. Writes fail with ENOSPC while the file named by
// $DISK_IS_FULL exists.
import { existsSync } from 'node:fs'
import { open } from 'node:fs/promises'

const handle = await open(process.execPath)
const prototype = Object.getPrototypeOf(handle)
await handle.close()

const { write } = prototype
prototype.write = async function (...args) {
  if (!existsSync(process.env.DISK_IS_FULL)) return write.apply(this, args)
  throw Object.assign(new Error('ENOSPC: no space left on device, write'), { code: 'ENOSPC' })
}
