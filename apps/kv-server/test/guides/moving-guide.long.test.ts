/** Runs the commands in the etcd migration guide, using a real etcd if installed. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { etcd as realEtcd, startSingleMember } from '@coracle/tooling-processes'
import { findSnapshotTool, freePorts, isInstalled } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { type MemberProcess, startMember } from '../../src/tools/processes/index.ts'
import { directClient, listTexts } from '../support/direct-client.ts'
import { commandsOf, shell } from './guide.ts'
import { builtProgram } from '../support/members.ts'

test.runIf(isInstalled('etcd') && isInstalled('etcdctl'))(
  'the commands in the migration guide work as documented',
  async () => {
    const directory = await mkdtemp(join(tmpdir(), 'coracle-test-'))
    const ports = await freePorts(8)
    const portOf = (side: string, memberIndex: number, peer: boolean): number =>
      ports[(side === 'old' ? 0 : memberIndex) * 2 + Number(peer)] as number
    /** Map the hosts in the guide to local ports. */
    const here = (text: string): string =>
      text
        .replaceAll(
          /(old|new)-(\d):(2379|2380)/g,
          (_, side: string, memberIndex: string, port: string) =>
            `127.0.0.1:${portOf(side, Number(memberIndex), port === '2380')}`,
        )
        .replaceAll('/var/lib', directory)
        .replace(/^coracle /, `${process.execPath} ${builtProgram('main')} `)
    const urlsOf = (side: string, memberIndex: number): readonly string[] => {
      const [client, peer] = [false, true].map(
        (isPeer) => `http://127.0.0.1:${portOf(side, memberIndex, isPeer)}`,
      )
      return [
        `--listen-client-urls=${client}`,
        `--advertise-client-urls=${client}`,
        `--listen-peer-urls=${peer}`,
        `--initial-advertise-peer-urls=${peer}`,
      ]
    }
    const start = (flags: readonly string[], side: string, memberIndex: number): MemberProcess =>
      startMember({
        program: builtProgram('main'),
        flags: [...flags, ...urlsOf(side, memberIndex)],
      })
    const old = {
      name: 'default',
      dataDir: join(directory, 'etcd'),
      clientPort: portOf('old', 1, false),
      peerPort: portOf('old', 1, true),
    }
    const [takeOver, startTaken, save, status, saveBack, restoreBack, startBack, follow, finish] =
      commandsOf('server/migrating-from-etcd') as [
        string,
        string,
        string,
        string,
        string,
        string,
        string,
        string,
        string,
      ]
    // The guide links to this command, which is written for the cluster of the setup guide.
    const restore = commandsOf('server/backup')
      .find((command) => command.startsWith('coracle snapshot restore'))!
      .replaceAll('https://10.0.0.', 'http://new-')
    const members: MemberProcess[] = []
    await using oldClient = directClient(`127.0.0.1:${old.clientPort}`)
    await using newClient = directClient(`127.0.0.1:${portOf('new', 1, false)}`)
    try {
      {
        await using etcd = await startSingleMember(realEtcd(), old)
        await oldClient.put('key', 'of etcd')
        await etcd.stop()
      }
      await shell(here(takeOver), directory)
      {
        await using member = start(here(startTaken).split(' ').slice(2), 'old', 1)
        await member.ready
        expect((await listTexts(oldClient, 'key')).get('key')).toBe('of etcd')
      }

      await using etcd = await startSingleMember(realEtcd(), old)
      await shell(here(save), directory)
      expect(await shell(here(status), directory)).toContain('TOTAL KEYS')
      for (const memberIndex of [1, 2, 3]) {
        const name = `--name=${'abc'[memberIndex - 1]}`
        const own = restore
          .replace('--name=a', name)
          .replace('/var/lib/coracle/data', `/var/lib/coracle-${memberIndex}`)
          .replace('peer-urls=http://new-1', `peer-urls=http://new-${memberIndex}`)
        await shell(here(`${own} --follow`), directory)
        const flags = [name, `--data-dir=${join(directory, `coracle-${memberIndex}`)}`]
        members.push(start(flags, 'new', memberIndex))
      }
      await Promise.all(members.map(({ ready }) => ready))
      await oldClient.put('key', 'after the snapshot')
      const output = await shell(here(follow), directory, 'switch\n')
      expect(output).toContain('Clients use these endpoints from now on')
      expect((await listTexts(newClient, 'key')).get('key')).toBe('after the snapshot')
      await newClient.put('key', 'of the new cluster')
      await etcd.stop()
      expect(await shell(here(finish), directory)).toContain('The migration is finished')

      await shell(here(saveBack), directory)
      await shell(here(restoreBack).replace(/^etcdctl/, findSnapshotTool()), directory)
      const dataDir = here(startBack).split('--data-dir=')[1] as string
      await using again = await startSingleMember(realEtcd(), { ...old, dataDir })
      expect(again.url).toContain(String(old.clientPort))
      expect((await listTexts(oldClient, 'key')).get('key')).toBe('of the new cluster')
    } finally {
      await Promise.all(members.map((member) => member[Symbol.asyncDispose]()))
      await rm(directory, { recursive: true, force: true })
    }
  },
)
