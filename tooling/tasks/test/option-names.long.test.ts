import { execFileSync } from 'node:child_process'
import { copyFile, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { certify } from '@coracle/tooling-test-support/certificates'
import { expect, test } from 'vitest'
import { listOptionObjects } from './declared-options.ts'
import { folders, projectWith, root } from './example-projects.ts'

/** Every other object that a public call takes must reject an unknown name. */
const EXEMPT = [
  // Records that the libraries return, and components that the application implements.
  /^\S+ \S+ (?:\S+\.)?(?:membership|lease|held|schema|deadlineStatus|history)\b| options\.(?:key|node)\b/,
  /[ .](?:consoleLog|describeEvent|format\w+|to[A-Z]\w+|salvageEntries|beginSnapshot|boltWriter) /,
  /\.(?:trace|onTimer|attach|report|watchStream|measure\w+) |^linearizability \w+\./,
  // The methods of the storage, transport and state machine contracts, which only a node calls.
  /\.(?:adopt|append|apply|entries|isRunningAt|persist|send|onMessage|(?:load|on|read|send|write)Snapshot) |\.compact position/,
  /(?<!sharedTransport|startGroupHost)\.setPeers /,
  // The state machine's requests mirror etcd's messages, and come from a decoder.
  /^kv-state-machine \S+ (?:command|request|interval|identity|pairs|__1)\b/,
  // These are clients like that of `etcdClient`.
  /\.(?:client|connect)\./,
]
const CORE = /^(?:raft-core|kv-state-machine|storage-|transport-)/

const objects = listOptionObjects().filter(({ title }) => !EXEMPT.some((each) => each.test(title)))

/** A member in a worker thread implements the same methods separately. */
const inWorker = objects
  .filter(({ calls }) => calls[0] === 'startMember' && calls.length > 1)
  .map((each) => ({
    ...each,
    title: `${each.title} (in a worker)`,
    ownerOptions: { workerThread: true },
  }))

test('every public call rejects an unknown name at any depth, and no declared name', async () => {
  const cwd = await projectWith(folders.keys())
  expect(objects.map(({ title }) => title)).toEqual(
    expect.arrayContaining([
      'embedded startEmbedded options.auth.tokens',
      'etcd-client etcdClient.roles.grantPermission permission.keys',
      'raft-core startNode.propose options',
      'raft-core/groups startGroupHost given',
    ]),
  )
  const files = {
    ...certify('a', '127.0.0.1'),
    'objects.json': JSON.stringify([...objects, ...inWorker]),
  }
  for (const [name, text] of Object.entries(files)) await writeFile(join(cwd, name), text)
  await copyFile(join(import.meta.dirname, 'misspell-options.mjs'), join(cwd, 'main.mjs'))
  execFileSync(process.execPath, ['main.mjs'], { cwd, timeout: 240_000 })
  expect(await readFile(join(cwd, 'problems.txt'), 'utf8')).toBe('')
}, 300_000)

test('raft-core and etcd-client have the same check', async () => {
  const read = (name: string) =>
    readFile(join(root, 'packages', name, 'src/option-names.ts'), 'utf8')
  expect(await read('etcd-client')).toBe(await read('raft-core'))
})

test('the optional options of the core packages accept undefined', () => {
  const strict = objects
    .filter(({ module }) => CORE.test(module))
    // These take configuration types, whose readers rely on exact properties.
    .filter(({ title }) => !/ resolveOptions |reconfigure changes|renewTls/.test(title))
    // An undefined bound, comparison or process is an error, and the suites are for tests.
    .filter(({ title }) => !/ (?:keys|txn|move)\b|conformance /.test(title))
    .flatMap(({ title, strictNames }) => strictNames.map((name) => `${title}.${name}`))
  // An undefined identity is an error, because it would select any group. `openState` is a method.
  expect(strict.filter((name) => !/\.(?:identity|openState)$/.test(name))).toEqual([])
})
