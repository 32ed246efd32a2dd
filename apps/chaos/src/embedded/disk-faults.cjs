// Fails file writes while the file `$FAULTY_DISK.full` exists, and delays the Raft log's syncs while
// `$FAULTY_DISK.hung` exists.
const fs = require('node:fs')
const { syncBuiltinESMExports } = require('node:module')
const threads = require('node:worker_threads')

const POLL_MS = 20

const { fdatasync, fdatasyncSync, write, writeSync } = fs
const { open } = fs.promises
const has = (fault) => fs.existsSync(`${process.env.FAULTY_DISK}.${fault}`)
const isFull = (descriptor) => descriptor > 2 && has('full')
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

const never = new Int32Array(new SharedArrayBuffer(4))
fs.fdatasyncSync = (descriptor) => {
  while (has('hung')) Atomics.wait(never, 0, 0, POLL_MS)
  fdatasyncSync(descriptor)
}
fs.fdatasync = (...args) =>
  has('hung') ? setTimeout(() => fs.fdatasync(...args), POLL_MS) : fdatasync(...args)

// The Raft worker does not inherit preloaded scripts, so add this one to its flags.
threads.Worker = class extends threads.Worker {
  constructor(script, options = {}) {
    super(script, {
      ...options,
      execArgv: [...(options.execArgv ?? []), `--require=${__filename}`],
    })
  }
}
syncBuiltinESMExports()
