import { expect, test } from 'vitest'
import { withoutRejectedFlags, workerFlags } from '../src/thread/main/worker-flags.ts'

test.each([
  '--inspect-brk',
  '--inspect-wait=0 --inspect-port 0',
  '-r ./agent.cjs --require=./agent.cjs --import tsx --loader ./my.pnp.cjs',
  '--input-type module --max-old-space-size=96',
])('the worker thread does not inherit %s', (flags) => {
  expect(workerFlags(flags, flags.split(' '))).toEqual([])
})

test.each([
  '--require /app/.pnp.cjs --experimental-loader=file:///app/.pnp.loader.mjs',
  '--dns-result-order ipv4first --no-network-family-autoselection --tls-min-v1.3',
  '--permission --allow-fs-write=/data --allow_worker',
  '--preserve-symlinks --enable-source-maps --no-warnings',
])('the worker thread inherits %s', (flags) => {
  const words = flags.split(' ')
  expect(workerFlags(flags, ['--inspect', ...words])).toEqual([...words, ...words])
})

test('quotes and backslashes in NODE_OPTIONS are parsed as in Node.js', () => {
  expect(workerFlags(String.raw`-r C:\a\.pnp.cjs  --require="C:\\a \"b\"\\.pnp.cjs"`, [])).toEqual([
    '-r',
    String.raw`C:\a\.pnp.cjs`,
    String.raw`--require=C:\a "b"\.pnp.cjs`,
  ])
})

test('only the flags that Node.js rejects are dropped', () => {
  const message = 'Initiated Worker with invalid execArgv flags: --use-system-ca, --trace-tls'
  const flags = ['--use-system-ca', '--enable-source-maps', '--trace-tls']
  expect(withoutRejectedFlags(flags, message)).toEqual(['--enable-source-maps'])
})
