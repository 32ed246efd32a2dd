import {
  bootstrapMembership,
  type LogIndex,
  type MembershipChange,
  type Message,
  type MessageType,
  describeEvent,
  type RaftEvent,
  formatMembership,
  formatPosition,
} from '@coracle/raft-core'
import { ScenarioCluster } from './cluster.ts'
import { ALL, describe, type MessageFilter } from './messages.ts'
import type { NodeSettings, Part } from './node.ts'

/** A Raft event, a message delivery or loss, or a rejected request. */
export type ScenarioEvent =
  | RaftEvent
  | { readonly type: 'message-delivered' | 'message-lost'; readonly message: Message }
  | { readonly type: 'request-refused'; readonly why: string }

/** The cluster and output of a running scenario. */
export class Run {
  #lines: string[] = []
  #cluster: ScenarioCluster | null = null
  #isQuiet = false
  readonly #onEvent: (event: ScenarioEvent) => void

  constructor(onEvent: (event: ScenarioEvent) => void = () => {}) {
    this.#onEvent = onEvent
  }

  get cluster(): ScenarioCluster {
    if (this.#cluster === null) throw new Error('a scenario starts with its nodes')
    return this.#cluster
  }

  start(ids: readonly string[], options: readonly (readonly [string, OptionValue])[]): void {
    const founders = bootstrapMembership(ids.map((id) => ({ id, address: '' })))
    this.quietly(() => {
      this.#cluster = new ScenarioCluster({
        founders,
        optionsOf: (id) => optionsOf(id, options),
        onEvent: (event) => {
          this.#onEvent(event)
          if (isShown(event)) this.tell(describeEvent(event))
        },
        onMessage: (message, fate) => this.#onEvent({ type: `message-${fate}`, message }),
        tell: (line) => this.tell(line),
      })
    })
  }

  tell(line: string): void {
    if (!this.#isQuiet) this.#lines.push(line)
  }

  refuse(why: string): void {
    this.#onEvent({ type: 'request-refused', why })
    this.tell(why)
  }

  quietly(action: () => void): void {
    const wasQuiet = this.#isQuiet
    this.#isQuiet = true
    action()
    this.#isQuiet = wasQuiet
  }

  takeLines(): readonly string[] {
    const lines = this.#lines
    this.#lines = []
    return lines
  }
}

type Command = (run: Run, words: readonly string[]) => void

const COMMANDS: Readonly<Record<string, Command>> = {
  nodes(run, words) {
    run.start(
      words.filter((word) => !word.includes('=')),
      words.filter((word) => word.includes('=')).map(parseOption),
    )
  },

  stranger: (run, [id = '']) => run.cluster.addEmptyNode(id),

  quietly(run, [name = '', ...words]) {
    run.quietly(() => commandNamed(name)(run, words))
  },

  // Commands that send requests to a node.

  elect(run, [id = '']) {
    const { raft } = run.cluster.node(id)
    run.quietly(() => {
      raft.campaign()
      run.cluster.stabilize()
    })
    if (raft.role !== 'leader') throw new Error(`${id} lost the election`)
  },

  campaign: (run, [id = '']) => run.cluster.node(id).raft.campaign(),

  propose(run, [id = '', ...commands]) {
    const data = commands.map(bytes)
    const { accepted, why } = run.cluster.node(id).raft.propose(data)
    if (why !== null) run.refuse(`${id} accepted ${accepted} of ${data.length} proposals: ${why}`)
  },

  forward(run, [id = '', ...commands]) {
    if (!run.cluster.node(id).forward(commands.map(bytes)))
      run.refuse(`${id} has no leader to forward to`)
  },

  read: (run, [id = '', read = '']) => run.cluster.node(id).raft.readIndex(number(read)),

  transfer(run, [from = '', to = '']) {
    const target = run.cluster.node(from).raft.transferLeadership(to)
    if (target === null) run.refuse(`${from} refused to transfer its leadership to ${to}`)
  },

  change(run, [id = '', ...words]) {
    const { expected, changes } = parseChanges(words)
    const outcome = run.cluster.node(id).raft.changeMembership(changes, expected)
    if ('refused' in outcome) run.refuse(`${id} refused the change: ${outcome.why}`)
  },

  remove(run, [id = '', member = '']) {
    run.cluster
      .node(id)
      .remove(member, (why) => run.refuse(`${id} refused to remove ${member}: ${why}`))
  },

  forget(run, [id = '']) {
    if (!run.cluster.node(id).raft.forgetLeader()) run.refuse(`${id} has no leader to forget`)
  },

  // Commands that control time and message delivery.

  tick(run, [id = '', count = '1']) {
    for (let tick = 0; tick < number(count); tick += 1) run.cluster.tick(id)
  },

  advance(run, [count = '1']) {
    for (let tick = 0; tick < number(count); tick += 1) run.cluster.advance()
  },

  pause: (run, [id = '', count = '']) => run.cluster.node(id).pass(number(count)),
  deliver: (run, words) => run.cluster.deliver(parseWhich(words)),
  stabilize: (run) => run.cluster.stabilize(),
  repeat: (run) => run.cluster.repeat(),
  reverse: (run) => run.cluster.reverse(),
  hold: (run, words) => run.cluster.hold(parseWhich(words)),
  unhold: (run, words) => run.cluster.unhold(parseWhich(words)),
  release: (run, words) => run.cluster.release(parseWhich(words)),

  drop(run, words) {
    const count = run.cluster.drop(parseWhich(words))
    run.tell(count === 1 ? '1 message was lost' : `${count} messages were lost`)
  },

  cut: (run, [from = '', to = '']) => run.cluster.cut(from, to),

  partition(run, words) {
    const groups = words.join(' ').split('|')
    run.cluster.partition(groups.map((group) => group.trim().split(/\s+/)))
  },

  heal: (run) => run.cluster.heal(),
  unreachable: (run, [id = '', peer = '']) => run.cluster.node(id).raft.peerUnreachable(peer),

  down(run, [peer = '', ...ids]) {
    for (const id of ids) run.cluster.node(id).raft.peerDown(peer)
  },

  // Commands that simulate disk faults and crashes.

  stall: (run, [id = '', part]) => run.cluster.node(id).stalled.add(parsePart(part)),
  resume: (run, [id = '', part]) => run.cluster.node(id).stalled.delete(parsePart(part)),

  write(run, [id = '']) {
    if (!run.cluster.node(id).finishWrite()) throw new Error(`${id} has no write in flight`)
  },

  crash(run, [id = '', written]) {
    if (written !== undefined && written !== 'written')
      throw new Error(`a crash is "written" or nothing, not "${written}"`)
    run.cluster.node(id).crash({ isWritten: written === 'written' })
  },

  restart(run, [id = '']) {
    const node = run.cluster.node(id)
    run.cluster.guard(node, () => node.start())
  },

  lose: (run, [id = '', from = '0']) => run.cluster.node(id).disk.lose(number(from)),

  past(run, [id = '', term = '', ...terms]) {
    const node = run.cluster.node(id)
    run.quietly(() => {
      node.disk.forge(number(term), terms.map(number))
      node.start()
    })
  },

  compact: (run, [id = '', keep = '0']) => run.cluster.node(id).compact(number(keep)),

  // Commands that print the cluster state.

  mail(run) {
    const { mail } = run.cluster
    if (mail.length === 0) run.tell('no message is in flight')
    for (const message of mail) run.tell(describe(message))
  },

  log(run, ids) {
    for (const id of ids) {
      const { raft } = run.cluster.node(id)
      const first = raft.firstIndex
      const held = Array.from({ length: raft.lastIndex - first + 1 }, (_, at) =>
        formatPosition({ term: raft.termAt(first + at), index: first + at }),
      )
      run.tell(`${id} holds ${held.length === 0 ? 'nothing' : held.join(' ')}`)
    }
  },

  state(run, ids) {
    for (const id of ids) {
      const { state } = run.cluster.node(id)
      run.tell(`${id} has applied ${state.length === 0 ? 'nothing' : state.join(' ')}`)
    }
  },

  members(run, ids) {
    for (const id of ids)
      run.tell(`${id} knows ${formatMembership(run.cluster.node(id).raft.membership)}`)
  },

  peers(run, ids) {
    for (const id of ids)
      for (const peer of run.cluster.node(id).raft.peers)
        run.tell(
          `${id} sees ${peer.id}: ${peer.state}, matches up to ${peer.matchIndex}` +
            (peer.active ? '' : ', inactive'),
        )
  },

  status(run, ids) {
    for (const id of ids) {
      const { role, term, commitIndex } = run.cluster.node(id).raft
      run.tell(`${id} is ${role} at term ${term}, committed up to ${commitIndex}`)
    }
  },
}

/** Runs one line of a scenario, which may be empty or a comment. */
export function execute(run: Run, line: string): void {
  const [name = '', ...words] = line.replace(/#.*/, '').trim().split(/\s+/)
  if (name !== '') commandNamed(name)(run, words)
}

function commandNamed(name: string): Command {
  const command = Object.hasOwn(COMMANDS, name) ? COMMANDS[name] : undefined
  if (command === undefined) throw new Error(`there is no command ${name}`)
  return command
}

const STEPS: readonly string[] = [
  'add-voter',
  'add-learner',
  'promote-learner',
  'demote-voter',
  'remove',
]

function parseChanges(words: readonly string[]): {
  readonly expected: LogIndex | null
  readonly changes: readonly MembershipChange[]
} {
  const [first = ''] = words
  if (first.startsWith('if='))
    return { ...parseChanges(words.slice(1)), expected: number(first.slice(3)) }
  const changes: MembershipChange[] = []
  for (let at = 0; at < words.length; at += 2) {
    const [type = '', id = ''] = words.slice(at, at + 2)
    if (!STEPS.includes(type)) throw new Error(`there is no step ${type}`)
    changes.push({ type, id, peer: { id, address: '' } } as unknown as MembershipChange)
  }
  return { expected: null, changes }
}

/**
 * Parses a message filter. For example, `a b heartbeat` matches heartbeats from node a to node b.
 * An omitted field or `*` matches anything.
 */
function parseWhich([from, to, type]: readonly string[]): MessageFilter {
  if (from === undefined) return ALL
  const given = (word: string | undefined): string | null =>
    word === undefined || word === '*' ? null : word
  return { from: given(from), to: given(to), type: given(type) as MessageType | null }
}

const PARTS: readonly string[] = ['disk', 'machine', 'reads']

function parsePart(word = 'disk'): Part {
  if (!PARTS.includes(word)) throw new Error(`${word} is none of ${PARTS.join(', ')}`)
  return word as Part
}

type OptionValue = number | boolean | string

function parseOption(word: string): [string, OptionValue] {
  const [name = '', value = ''] = word.split('=')
  if (value === 'true' || value === 'false') return [name, value === 'true']
  return [name, /^\d/.test(value) ? Number(value) : value]
}

/**
 * Parses node options. For example, `preVote=false` applies to all nodes, and `c.preVote=false`
 * applies only to node c.
 */
function optionsOf(
  id: string,
  options: readonly (readonly [string, OptionValue])[],
): NodeSettings['options'] {
  const own = options.flatMap(([name, value]) => {
    const [owner = '', of] = name.split('.')
    if (of === undefined) return [[name, value] as const]
    return owner === id ? [[of, value] as const] : []
  })
  return Object.fromEntries(own)
}

function bytes(text: string): Uint8Array {
  return new TextEncoder().encode(text)
}

function number(text: string): number {
  const value = Number(text)
  if (text === '' || !Number.isSafeInteger(value)) throw new Error(`"${text}" is not a number`)
  return value
}

/** Filters out routine events and events that are printed separately. */
function isShown(event: RaftEvent): boolean {
  if (event.type === 'role-changed') return event.role === 'follower' || event.role === 'leader'
  return !OMITTED.includes(event.type)
}

const OMITTED: readonly RaftEvent['type'][] = [
  'entries-applied',
  'message-sent',
  'message-received',
  'snapshot-taken',
  'node-failed',
]
