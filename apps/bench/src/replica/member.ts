/**
 * One of three processes. It prints a line when it is ready. For each line `IN_FLIGHT SECONDS PACE` it
 * prints its calls per second if it leads, and 0 otherwise.
 */
import { createInterface } from 'node:readline'
import { setImmediate as nextTask } from 'node:timers/promises'
import { startMember } from '@coracle/cluster'
import { defineMachine, startReplica } from '@coracle/replica'

interface Subject {
  readonly call: () => Promise<unknown>
  readonly status: () => { readonly role: string }
}

const PAYLOAD = 'x'.repeat(256)

const [kind, location = '', address = '', ...others] = process.argv.slice(2)
const security = kind === 'unencrypted' ? { insecure: true } : { secret: process.env['SECRET'] }
const options = { location, address, founders: [address, ...others], ...security }
const { call, status } = await (kind === 'replica' ? replica() : bareNode())
console.log('ready')
for await (const line of createInterface(process.stdin)) {
  const [inFlight, seconds, pace] = line.split(' ')
  // As in an HTTP server, where each call has its own task.
  const paced = pace === 'apart' ? () => nextTask().then(call) : call
  console.log(status().role === 'leader' ? await rate(paced, Number(inFlight), Number(seconds)) : 0)
}
process.exit()

async function replica(): Promise<Subject> {
  const counter = defineMachine({
    initial: () => ({ bytes: 0 }),
    commands: { add: ({ state }, payload: string) => (state.bytes += payload.length) },
  })
  const started = await startReplica(counter, options)
  return { call: () => started.commands.add(PAYLOAD), status: () => started.status() }
}

async function bareNode(): Promise<Subject> {
  const command = Buffer.from(PAYLOAD)
  const bytes = Buffer.alloc(8)
  const { node } = await startMember({
    ...options,
    stateMachine: {
      durableIndex: 0,
      apply: (commands) =>
        commands.map(({ data }) => bytes.writeDoubleBE(bytes.readDoubleBE() + data.length)),
      async *snapshot() {
        yield Buffer.from(bytes)
      },
      async restore(chunks) {
        for await (const chunk of chunks) bytes.set(chunk)
      },
    },
  })
  return { call: () => node.propose(command), status: () => node.status() }
}

async function rate(request: Subject['call'], inFlight: number, seconds: number): Promise<number> {
  const start = performance.now()
  const over = AbortSignal.timeout(seconds * 1_000)
  let answered = 0
  const client = async (): Promise<void> => {
    for (; !over.aborted; answered++) await request()
  }
  await Promise.all(Array.from({ length: inFlight }, client))
  return (answered * 1_000) / (performance.now() - start)
}
