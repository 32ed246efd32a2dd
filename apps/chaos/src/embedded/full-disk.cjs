// Fails file writes while the file $DISK_IS_FULL exists. `--require` also loads it in worker threads.
const fs = require('node:fs')
const { syncBuiltinESMExports } = require('node:module')

const { write, writeSync } = fs
const { open } = fs.promises
const isFull = (descriptor) => descriptor > 2 && fs.existsSync(process.env.DISK_IS_FULL ?? '')
const noSpace = () =>
  Object.assign(new Error('ENOSPC: no space left on device'), { code: 'ENOSPC' })

fs.write = (...args) =>
  isFull(args[0]) ? process.nextTick(args.at(-1), noSpace()) : write(...args)
fs.writeSync = (...args) => {
  if (isFull(args[0])) throw noSpace()
  return writeSync(...args)
}
fs.promises.open = async (...how) => {
  const file = await open(...how)
  const writeFile = file.write.bind(file)
  file.write = (...args) => (isFull(file.fd) ? Promise.reject(noSpace()) : writeFile(...args))
  return file
}
syncBuiltinESMExports()
