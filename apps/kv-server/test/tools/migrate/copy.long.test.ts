import { once } from 'node:events'
import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startServer } from '@coracle/etcd-api'
import { expect, onTestFinished, test, vi } from 'vitest'
import { runMigrateCommand } from '../../../src/tools/migrate/command.ts'
import { say } from '../../../src/tools/migrate/operator/say.ts'

vi.mock('../../../src/tools/migrate/operator/say.ts')

test('locks the data directory while copying a cluster', async () => {
  const parent = await mkdtemp(join(tmpdir(), 'coracle-test-'))
  onTestFinished(() => rm(parent, { recursive: true, force: true }))
  const copy = (from: string): Promise<number> =>
    runMigrateCommand([`--from=${from}`, `--data-dir=${parent}/new`])
  await using source = await startServer({ listen: ['127.0.0.1:0'] })
  const silent = createServer().listen(0, '127.0.0.1')
  await once(silent, 'listening')

  const failing = copy(`127.0.0.1:${(silent.address() as AddressInfo).port}`)
  const [socket] = (await once(silent, 'connection')) as [Socket]
  const second = await copy(source.addresses.join())
  silent.close()
  socket.destroy()
  expect([await failing, second]).toEqual([1, 1])
  expect(say).toHaveBeenCalledWith(expect.stringContaining('being restored by another process'))
  expect(await readdir(parent)).toEqual([])
  expect(await copy(source.addresses.join())).toBe(0)
})
