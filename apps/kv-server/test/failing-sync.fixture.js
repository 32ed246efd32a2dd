/** Loaded before a member: every fsync of a file of segments fails. */
import fs from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'

const { open } = fs
fs.open = async (path, ...rest) => {
  const file = await open(path, ...rest)
  const fail = () =>
    Promise.reject(Object.assign(new Error('EIO: i/o error, fsync'), { code: 'EIO' }))
  return /segments-\d+/.test(String(path))
    ? Object.assign(file, { sync: fail, datasync: fail })
    : file
}
syncBuiltinESMExports()
