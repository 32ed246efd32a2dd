/** The scripted mode. It fails unless every process serves every acknowledged message. */
import { deepStrictEqual } from 'node:assert'
import { setMaxListeners } from 'node:events'
import { INITIAL_MEMBERS, type LocalCluster } from '@coracle/demo-kit'
import type { Message } from './room.ts'

const ROOMS = Array.from({ length: 200 }, (_, i) => `room-${i + 1}`)
const LATE_ROOM = 'created-during-the-outage'
const NEW_PROCESS = 'n4'
const CONCURRENT_REQUESTS = 50
/** A room keeps only its latest 100 messages, and all of them must be verified. */
const MAX_WRITE_ROUNDS = 5

export async function runScripted(cluster: LocalCluster): Promise<void> {
  const acknowledged = new Map<string, Message[]>()
  // Each request that waits for a retry listens to this signal.
  setMaxListeners(2 * CONCURRENT_REQUESTS, cluster.signal)

  async function request<Body>(id: string, line: string, body?: string): Promise<Body> {
    return JSON.parse(await cluster.retry(() => cluster.request(id, line, body))) as Body
  }

  async function postToAll(rooms: readonly string[], text: string): Promise<void> {
    const ids = [...cluster.processes.keys()]
    await inBatches(rooms, async (room, i) => {
      const id = ids[i % ids.length] as string
      const message = await request<Message>(id, `POST /rooms/${room}`, `${text}, ${room}`)
      acknowledged.set(room, [...(acknowledged.get(room) ?? []), message])
    })
  }

  /** Returns the room's leader. */
  async function verify(room: string, expected: readonly Message[]): Promise<string> {
    type Body = { leader: string; messages: Message[] }
    const replies: Body[] = []
    for (const id of cluster.processes.keys()) replies.push(await request(id, `GET /rooms/${room}`))
    const { leader, messages } = replies[0] as Body
    for (const reply of replies) deepStrictEqual(reply.messages, messages)
    // A request that failed may still have taken effect, so a retry can add a duplicate.
    for (const message of expected) deepStrictEqual(messages[message.number - 1], message)
    return leader
  }

  async function verifyAll(): Promise<void> {
    const leaders = await inBatches([...acknowledged], (entry) => verify(...entry))
    const ids = [...cluster.processes.keys()].sort()
    const counts = ids.map((id) => `${id} leads ${leaders.filter((each) => each === id).length}`)
    console.log(`  ${leaders.length} rooms are identical on ${ids.join(', ')}`)
    console.log(`  ${counts.join(', ')}`)
  }

  /** Changes a process while every room receives messages. */
  async function changeUnderLoad(line: string, body?: string): Promise<void> {
    let isChanging = true
    const write = async (): Promise<void> => {
      for (let round = 1; round <= MAX_WRITE_ROUNDS; round++) {
        await postToAll([...acknowledged.keys()], `Round ${round} of ${line}`)
        if (!isChanging) return
      }
    }
    await Promise.all([request('n2', line, body).finally(() => (isChanging = false)), write()])
    await verifyAll()
  }

  /** Waits until the former replicas are deleted, and returns the number of rooms of each process. */
  function countRooms(): Promise<ReadonlyMap<string, number>> {
    return cluster.retry(async () => {
      const counts = new Map<string, number>()
      for (const id of [...cluster.processes.keys()].sort())
        counts.set(id, (await request<string[]>(id, 'GET /rooms')).length)
      const replicas = [...counts.values()].reduce((sum, count) => sum + count)
      deepStrictEqual(replicas, acknowledged.size * INITIAL_MEMBERS.length)
      console.log(`  ${[...counts].map(([id, count]) => `${id} stores ${count}`).join(', ')}`)
      return counts
    })
  }

  console.log(`\n1. Create ${ROOMS.length} rooms by writing to them`)
  await postToAll(ROOMS, 'Hello')
  await verifyAll()

  const victim = INITIAL_MEMBERS[0] as string
  console.log(`\n2. Crash ${victim} with SIGKILL, write to every room, and create one more`)
  await cluster.kill(victim)
  await postToAll([...ROOMS, LATE_ROOM], 'Still here')
  await verifyAll()

  console.log(`\n3. Restart ${victim}, which catches up`)
  await cluster.start(victim)
  await cluster.retry(async () => {
    const rooms = await request<string[]>(victim, 'GET /rooms')
    if (!rooms.includes(LATE_ROOM)) throw new Error(`${victim} did not learn of the new room`)
  })
  await verifyAll()

  console.log(`\n4. Add ${NEW_PROCESS}, and move rooms to it while they receive messages`)
  await cluster.start(NEW_PROCESS)
  await changeUnderLoad(`PUT /processes/${NEW_PROCESS}`, cluster.raftAddress(NEW_PROCESS))
  const filled = await countRooms()

  console.log(`\n5. Drain ${victim}, which then forwards all requests`)
  await changeUnderLoad(`DELETE /processes/${victim}`)
  deepStrictEqual((await countRooms()).get(victim), 0)

  console.log(`\n6. Refill ${victim}`)
  await changeUnderLoad(`PUT /processes/${victim}`, cluster.raftAddress(victim))
  deepStrictEqual(await countRooms(), filled)
  console.log('\nNo acknowledged message was lost.')
}

async function inBatches<Item, Result>(
  items: readonly Item[],
  action: (item: Item, indexInBatch: number) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = []
  for (let i = 0; i < items.length; i += CONCURRENT_REQUESTS)
    results.push(...(await Promise.all(items.slice(i, i + CONCURRENT_REQUESTS).map(action))))
  return results
}
