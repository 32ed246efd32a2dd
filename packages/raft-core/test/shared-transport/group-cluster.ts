/** Runs three processes with shared transports, in virtual time. */
import { onTestFinished } from 'vitest'
import {
  bootstrapMembership,
  type Membership,
  type RaftEvent,
  type SharedTransport,
  type SharedTransportOptions,
  sharedTransport,
  type RunningNode,
  startNode,
  type StartNodeOptions,
  type StateMachine,
  type StoppedGroup,
  type Transport,
  wrapTransport,
} from '../../src/index.ts'
import { Disk } from '../support/disk.ts'
import { TestStorage } from '../support/world.ts'
import { Network, pass, virtualTime } from './network.ts'

interface Process {
  readonly id: string
  readonly shared: SharedTransport
  readonly stopped: StoppedGroup[]
  readonly warnings: string[]
  readonly start: (group: string, own?: Options) => Promise<RunningNode<number>>
  readonly stop: (group: string) => Promise<void>
  readonly close: () => Promise<void>
  readonly node: (group: string) => RunningNode<number>
}

interface Cluster extends Readonly<Record<'a' | 'b' | 'c', Process>> {
  readonly network: Network
  /** By process and group, such as `a room`. */
  readonly storages: Map<string, TestStorage>
  readonly events: (RaftEvent & { group: string })[]
  readonly startProcess: (id: string) => Process
  readonly startGroup: (group: string, own?: (id: string) => Options) => Promise<void>
}

type Options = Partial<StartNodeOptions<number>>

export const IDS: readonly string[] = ['a', 'b', 'c']
export const COMMAND: Uint8Array = Uint8Array.of(1)

export const membershipOf = (ids: readonly string[]): Membership =>
  bootstrapMembership(ids.map((id) => ({ id, address: id })))

/** Counts commands, and throws on an empty one. Its snapshot has this many bytes. */
export function counter(bytes = 1): StateMachine<number> {
  let count = 0
  return {
    durableIndex: 0,
    apply: (commands) =>
      commands.map(({ data }) => {
        if (data.length === 0) throw new Error('poison')
        return ++count
      }),
    async *snapshot() {
      yield new Uint8Array(bytes).fill(count)
    },
    async restore(source) {
      for await (const [byte = 0] of source) count = byte
    },
  }
}

/** Limits each link to 1 MB/s of bulk data, and each snapshot transfer to 10 bytes per second. */
export function throttle(inner: Transport): Transport {
  const busyUntil = new Map<string, number>()
  const time = virtualTime()
  return wrapTransport(inner, {
    send(message) {
      if (message.type !== 'propose' || message.urgent) return inner.send(message)
      const end =
        Math.max(time.now(), busyUntil.get(message.to) ?? 0) + (message.groups?.length ?? 0) / 1_000
      busyUntil.set(message.to, end)
      time.after?.(end - time.now(), () => inner.send(message))
    },
    sendSnapshot: (message, open, options) =>
      inner.sendSnapshot(
        message,
        async (held) => {
          const { offset, chunks } = await open(held)
          async function* slowly() {
            for await (const chunk of chunks)
              for (const byte of chunk) yield await pass(100).then(() => Uint8Array.of(byte))
          }
          return { offset, chunks: slowly() }
        },
        options,
      ),
  })
}

export function createCluster(
  options: SharedTransportOptions = {},
  wrap: (inner: Transport) => Transport = (inner) => inner,
): Cluster {
  const network = new Network()
  const events: (RaftEvent & { group: string })[] = []
  const storages = new Map<string, TestStorage>()
  const disks = new Map<string, Disk>()

  function startProcess(id: string): Process {
    const stopped: StoppedGroup[] = []
    const warnings: string[] = []
    const nodes = new Map<string, RunningNode<number>>()
    const closers = new Map<string, () => Promise<void>>()
    const shared = sharedTransport(wrap(network.transport(id)), {
      id,
      environment: virtualTime(),
      onStoppedGroup: (group) => stopped.push(group),
      onWarning: (message) => warnings.push(message),
      ...options,
    })
    const close = async (): Promise<void> => {
      await shared.close()
      for (const stop of closers.values()) await stop()
    }
    onTestFinished(close)
    async function start(group: string, own: Options = {}) {
      const disk = disks.get(`${id} ${group}`) ?? new Disk()
      disks.set(`${id} ${group}`, disk)
      const [storage, transport] = [new TestStorage(disk), shared.group(group)]
      storages.set(`${id} ${group}`, storage)
      const node = await startNode({
        ...shared.nodeOptions,
        storage,
        transport,
        stateMachine: counter(),
        ...(own.contacts === undefined && { membership: membershipOf(IDS) }),
        trace: (event) => /^(role|snapshot)-/.test(event.type) && events.push({ ...event, group }),
        ...own,
      })
      nodes.set(group, node)
      closers.set(group, async () => {
        for (const resource of [node, transport, storage]) await resource[Symbol.asyncDispose]()
      })
      return node
    }
    const stop = (group: string) => closers.get(group)!()
    return {
      id,
      shared,
      stopped,
      warnings,
      start,
      stop,
      close,
      node: (group: string) => nodes.get(group)!,
    }
  }

  const processes = IDS.map(startProcess)
  async function startGroup(group: string, own: (id: string) => Options = () => ({})) {
    for (const each of processes) await each.start(group, own(each.id))
    await processes[0]!.node(group).read()
  }
  const [a, b, c] = [processes[0]!, processes[1]!, processes[2]!]
  return { network, storages, events, startProcess, startGroup, a, b, c }
}
