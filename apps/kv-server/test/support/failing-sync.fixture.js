// Preload script that makes the first fsync of each segment file fail.
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'

const failing = new Set()
const { fsync } = fs
const { open } = fs.promises
fs.promises.open = async (path, ...rest) => {
  const file = await open(path, ...rest)
  if (/segments-\d+/.test(String(path))) failing.add(file.fd)
  return file
}
fs.fsync = (fd, done) => {
  if (!failing.delete(fd)) return fsync(fd, done)
  done(Object.assign(new Error('EIO: i/o error, fsync'), { code: 'EIO' }))
}
syncBuiltinESMExports()
