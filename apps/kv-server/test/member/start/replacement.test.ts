import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { InvariantError, RaftError, StorageError } from '@coracle/raft-core'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { resolveConfig, type ServerConfig } from '../../../src/member/config/config.ts'
import { recordIdentity } from '../../../src/member/data-dir/identity.ts'
import { parseCommandLine } from '../../../src/member/flags/parse.ts'
import { howToReplace } from '../../../src/member/start/replacement.ts'

let dataDir = ''
beforeEach(async () => {
  dataDir = await mkdtemp(join(tmpdir(), 'coracle-test-'))
})
afterEach(() => rm(dataDir, { recursive: true }))

function configOf(...flags: string[]): ServerConfig {
  const line = parseCommandLine([`--data-dir=${dataDir}`, ...flags], {})
  if (line.type !== 'run') throw new Error(line.type)
  return resolveConfig(line.settings)
}

test('the error for a corrupted Raft log explains how to replace the member', async () => {
  const config = configOf(
    '--name=my member',
    '--initial-advertise-peer-urls=http://10.0.0.1:2380',
    '--initial-cluster=my member=http://10.0.0.1:2380,other=http://10.0.0.2:2380',
  )
  await recordIdentity(config)
  const commands =
    `: at another member, \`etcdctl member remove ${config.member.nodeId}\` and ` +
    `\`etcdctl member add 'my member' --peer-urls=http://10.0.0.1:2380\`, then empty ${dataDir}`
  const damaged = new StorageError('CORRUPT', 'is damaged', { location: dataDir })
  expect(await howToReplace(config, new Error('it stopped', { cause: damaged }))).toContain(
    commands,
  )
  const older = new InvariantError('the leader counts on entries that this node no longer has')
  expect(await howToReplace(config, older)).toContain(`; replace this member of the cluster`)
  expect(await howToReplace(config, older)).toContain(commands)
  expect(await howToReplace(config, older)).toContain('with `coracle` in place of `etcdctl`')
})

test('the error suggests a snapshot restore for a single-member cluster', async () => {
  const damaged = new StorageError('CORRUPT', 'is damaged', { location: dataDir })
  expect(await howToReplace(configOf(), damaged)).toContain('coracle snapshot restore')
})

test('does not suggest replacing a member for a full disk or a port conflict', async () => {
  const full = new StorageError('IO_FAILED', 'cannot be written', { location: dataDir })
  expect(await howToReplace(configOf(), full)).toBe('')
  expect(await howToReplace(configOf(), new Error('EADDRINUSE'))).toBe('')
})

test('the error for a copy of a running member does not suggest replacing that member', async () => {
  const error = new RaftError('WRONG_STORAGE', 'the storage was rejected')
  expect(await howToReplace(configOf(), error)).toContain('member remove')
  expect(await howToReplace(configOf(), Object.assign(error, { runningAt: 'a:2380' }))).toBe('')
})
