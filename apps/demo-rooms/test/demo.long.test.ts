import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { LocalCluster, MAX_MEMBERS } from '@coracle/demo-kit'
import { startProgram } from '@coracle/tooling-processes/program'
import { freePortRange } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'

const built = (name: string): string => join(import.meta.dirname, '../dist', name)

// The four processes need more than two minutes of CPU time in total.
test('the scripted mode finds every message on every process', { timeout: 600_000 }, async () => {
  const flags = ['--scripted', `--port=${await freePortRange(2 * MAX_MEMBERS)}`]
  const { ended } = startProgram(process.execPath, [built('main.js'), ...flags])
  const { code, stdout, stderr } = await ended
  expect({ code, stderr }).toEqual({ code: 0, stderr: '' })
  expect(stdout).toContain('201 rooms are identical on n1, n2, n3, n4')
  expect(stdout).toContain('n1 stores 0, n2 stores 201, n3 stores 201, n4 stores 201')
})

test('a process that lost its directory does not restart', async () => {
  const port = await freePortRange(2 * MAX_MEMBERS)
  const flags = { storage: 'level', transport: 'grpc', port, scripted: false, help: false } as const
  await using cluster = new LocalCluster(built('member.js'), flags, new AbortController().signal)
  await cluster.start('n1')
  await cluster.kill('n1')
  await rm(join(cluster.directory, 'n1'), { recursive: true })
  await expect(cluster.start('n1')).rejects.toThrow('n1 exited during startup')
})
