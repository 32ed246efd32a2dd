import { once } from 'node:events'
import { connect } from 'node:http2'
import { encodeCommand } from '@coracle/kv-state-machine'
import { type Command, RaftError } from '@coracle/raft-core'
import { describe, expect, test } from 'vitest'
import { type Harness, startHarness, text } from '../../support/harness.ts'
import { type StagedTime, stagedTime } from '../../support/staged-time.ts'

const put = { key: text('a'), value: text('1') }
const range = { key: text('a') }

/** Simulates a put committed through another member. */
function putAt(index: number, name: string): Command {
  const request = { key: text(name), value: text('1') }
  return { index, term: 1, data: encodeCommand({ type: 'put', request }) }
}

/** Uses virtual time, so that timeouts are deterministic. */
async function staged(limits: object = {}): Promise<Harness & { time: StagedTime }> {
  const time = stagedTime()
  const harness = await startHarness({ environment: time, limits, shutdownTimeoutMs: 1 })
  return Object.assign(harness, {
    time,
    async [Symbol.asyncDispose]() {
      harness.client[Symbol.dispose]()
      await harness.server[Symbol.asyncDispose]()
    },
  })
}

const refused = (code: number, details: string): object => ({ code, details })
const timedOut = refused(14, 'etcdserver: request timed out')
const tooMany = refused(8, 'etcdserver: too many requests')

/** The initial sync and simple tokens each make a read of their own at startup. */
const OWN_READS = 2

/** Starts a disconnected node on which all requests block. */
async function newcomer(limits: object = {}, expectsAuth = false): Promise<Harness> {
  return startHarness({ limits, expectsAuth }, (node) => {
    node.changeStatus({ appliedIndex: 0 })
    node.hold()
  })
}

describe('a member without data', () => {
  const everything = { key: text('\0'), range_end: text('\0') }
  const serializable = { ...everything, serializable: true }

  test.each([
    ['KV/Range', serializable],
    ['KV/Txn', { success: [{ request_range: serializable }] }],
    ['Lease/LeaseLeases', {}],
    ['Cluster/MemberList', {}],
    ['Maintenance/HashKV', {}],
  ])('a new member delays %s until it has caught up with the leader', async (method, request) => {
    await using harness = await newcomer()
    const answer = harness.client.call(method, request)
    await harness.node.holding(OWN_READS + 1)
    harness.stateMachine.apply([putAt(1, 'a'), putAt(2, 'b')])
    harness.node.release()
    expect(await answer).toMatchObject(
      method.startsWith('Cluster') ? { members: [{}] } : { header: { revision: 3 } },
    )
  })

  test('a new member reports no activity until it knows whether authentication is enabled', async () => {
    await using harness = await newcomer({ requestTimeoutMs: 50 })
    await expect(harness.client.call('Inspection/Activity')).rejects.toMatchObject(timedOut)
  })

  test.each(['Maintenance/Status', 'Inspection/Report'])(
    'a new member delays %s only if it expects authentication',
    async (method) => {
      await using open = await newcomer()
      await expect(open.client.call(method)).resolves.toBeDefined()
      await using closed = await newcomer({ requestTimeoutMs: 50 }, true)
      await expect(closed.client.call(method)).rejects.toMatchObject(timedOut)
    },
  )

  test('a watch on a new member does not receive the history that the member is catching up on', async () => {
    await using harness = await newcomer()
    using watch = harness.client.duplex('Watch/Watch')
    watch.send({ create_request: everything })
    await harness.node.holding(OWN_READS + 1)
    harness.stateMachine.apply([putAt(1, 'before')])
    harness.node.release()
    expect(await watch.next()).toMatchObject({ created: true, header: { revision: 2 } })
    await harness.client.call('KV/Put', { key: text('after') })
    expect(await watch.next()).toMatchObject({ events: [{ kv: { key: 'after' } }] })
  })

  test('a new member serves status and health requests before it has caught up', async () => {
    await using harness = await newcomer()
    expect(await harness.client.call('Maintenance/Status')).toHaveProperty('version')
    expect(await harness.client.call('Health/Check')).toMatchObject({ status: 2 })
    harness.node.release()
    await harness.client.call('KV/Range', serializable)
    harness.node.hold()
    expect(await harness.client.call('KV/Range', serializable)).toHaveProperty('header')
  })

  test('requests time out if a new member cannot reach the leader', async () => {
    await using harness = await newcomer()
    const unavailable = new RaftError('UNAVAILABLE', 'nobody answers')
    harness.node.release(unavailable)
    harness.node.failWith(unavailable)
    await expect(harness.client.call('KV/Range', serializable)).rejects.toMatchObject(timedOut)
  })
})

test('reports an error in Status while catching up', async () => {
  let isCatchingUp = true
  await using harness = await startHarness({ isCatchingUp: () => isCatchingUp })
  const status = () => harness.client.call('Maintenance/Status')
  expect(await status()).toMatchObject({ errors: ['catching up: the revision may be old'] })
  isCatchingUp = false
  expect((await status())['errors'] ?? []).toEqual([])
})

describe('requests without a response from the cluster', () => {
  test.each(['KV/Put', 'KV/Range'])('%s times out after the request timeout', async (method) => {
    await using harness = await staged()
    harness.node.hold()
    let settled = false
    const answer = harness.client.call(method, put).finally(() => {
      settled = true
    })
    await harness.node.holding(1)
    harness.time.advance(6_999)
    await harness.client.call('Health/Check')
    expect(settled).toBe(false)
    harness.time.advance(400)
    await expect(answer).rejects.toMatchObject(timedOut)
  })

  test('a timeout error mentions the leader failure if the leader changed', async () => {
    await using harness = await staged()
    harness.node.hold()
    const answer = harness.client.call('KV/Put', put)
    await harness.node.holding(1)
    harness.node.changeStatus({ term: 3, leader: 'abc', role: 'follower' })
    await harness.client.call('Maintenance/Status')
    harness.time.advance(7_400)
    await expect(answer).rejects.toMatchObject(
      refused(14, 'etcdserver: request timed out, possibly due to previous leader failure'),
    )
  })

  test('serializable reads, Status and MemberList work without a quorum', async () => {
    await using harness = await staged()
    harness.node.hold()
    harness.node.changeStatus({ leader: null })
    expect(await harness.client.call('KV/Range', { ...range, serializable: true })).toHaveProperty(
      'header',
    )
    expect(await harness.client.call('Maintenance/Status')).toMatchObject({
      errors: ['etcdserver: no leader'],
    })
    expect(await harness.client.call('Cluster/MemberList')).toHaveProperty('members')
    const txn = { success: [{ request_range: { ...range, serializable: true } }] }
    expect(await harness.client.call('KV/Txn', txn)).toHaveProperty('succeeded')
    expect(harness.node.held).toBe(0)
  })

  test('a transaction waits for a quorum if any of its reads is linearizable', async () => {
    await using harness = await staged()
    harness.node.hold()
    const success = [{ request_range: { ...range, serializable: true } }]
    const answer = harness.client.call('KV/Txn', { success, failure: [{ request_range: range }] })
    await harness.node.holding(1)
    harness.time.advance(7_400)
    await expect(answer).rejects.toMatchObject(timedOut)
  })

  test('listing alarms and linearizable MemberList requests require a quorum', async () => {
    await using harness = await staged()
    harness.node.failWith(new RaftError('UNAVAILABLE', 'no majority'))
    await expect(harness.client.call('Maintenance/Alarm')).rejects.toMatchObject(timedOut)
    await expect(
      harness.client.call('Cluster/MemberList', { linearizable: true }),
    ).rejects.toMatchObject(timedOut)
  })
})

describe('a canceled call', () => {
  test.each(['KV/Put', 'KV/Range', 'KV/Compact'])(
    'a cancelled %s request counts towards the pending limit until Raft completes it',
    async (method) => {
      await using harness = await staged({ maxPendingRequests: 1 })
      const { node, client, time } = harness
      node.hold()
      let cancel = (): void => {}
      const gone = client.call(method, put, {
        onCall: (call) => {
          cancel = () => call.cancel()
        },
      })
      await node.holding(1)
      cancel()
      await expect(gone).rejects.toMatchObject({ code: 1 })
      time.advance(350)
      await expect(client.call('KV/Put', put)).rejects.toMatchObject(tooMany)
      node.release()
      expect(await client.call('KV/Put', put)).toHaveProperty('header')
    },
  )

  test('a dropped connection does not affect other clients', async () => {
    await using harness = await staged({ maxPendingRequests: 3 })
    harness.node.hold()
    const session = connect(`http://${harness.address}`)
    for (let i = 0; i < 3; i++) {
      const stream = session.request({
        ':method': 'POST',
        ':path': '/etcdserverpb.KV/Put',
        'content-type': 'application/grpc',
        te: 'trailers',
      })
      stream.on('error', () => {})
      stream.end(Buffer.from('00000000030a0161', 'hex'))
    }
    await harness.node.holding(3)
    session.destroy()
    await once(session, 'close')
    harness.time.advance(350)
    harness.node.release()
    expect(await harness.client.call('KV/Put', put)).toHaveProperty('header')
    expect(harness.node.commands.length).toBe(4)
  })
})

describe('Raft error mapping', () => {
  const cases: [string, RaftError | Error, number, string][] = [
    ['KV/Put', new RaftError('OUTCOME_UNKNOWN', ''), 14, 'request timed out'],
    ['KV/Put', new RaftError('STOPPED', ''), 14, 'server stopped'],
    ['KV/Put', new RaftError('PROPOSAL_TOO_LARGE', ''), 3, 'request is too large'],
    ['KV/Put', new RaftError('PROPOSAL_DROPPED', ''), 8, 'too many requests'],
    ['KV/Put', new TypeError('a defect'), 2, 'a defect'],
    ['KV/Range', new RaftError('UNAVAILABLE', ''), 14, 'request timed out'],
    ['KV/Range', new RaftError('STOPPED', ''), 14, 'server stopped'],
    ['KV/Range', new TypeError('a defect'), 2, 'a defect'],
  ]
  test.each(cases)(
    'converts a node error to an etcd error (method: %s, error: %s)',
    async (method, error, code, reason) => {
      await using harness = await staged()
      harness.node.failWith(error)
      await expect(harness.client.call(method, put)).rejects.toMatchObject(
        refused(code, `etcdserver: ${reason}`),
      )
    },
  )

  test.each([
    ['KV/Range', new RaftError('UNAVAILABLE', ''), 'leader changed'],
    [
      'KV/Put',
      new RaftError('PROPOSAL_DROPPED', ''),
      'request timed out, possibly due to previous leader failure',
    ],
    [
      'KV/Put',
      new RaftError('OUTCOME_UNKNOWN', ''),
      'request timed out, possibly due to previous leader failure',
    ],
  ])(
    'errors mention the leader change that caused them (method: %s, error: %s)',
    async (method, error, reason) => {
      await using harness = await staged()
      harness.node.hold()
      const answer = harness.client.call(method, put)
      await harness.node.holding(1)
      harness.node.changeStatus({ term: 3, leader: 'abc', role: 'follower' })
      await harness.client.call('Maintenance/Status')
      harness.node.release(error)
      await expect(answer).rejects.toMatchObject(refused(14, `etcdserver: ${reason}`))
    },
  )

  test('reports a timeout for a proposal that is dropped while there is no leader', async () => {
    await using harness = await staged()
    harness.node.changeStatus({ leader: null })
    harness.node.failWith(new RaftError('PROPOSAL_DROPPED', 'no leader'))
    await expect(harness.client.call('KV/Put', put)).rejects.toMatchObject(timedOut)
  })
})

describe('limits', () => {
  test('requests are rejected when too many are pending', async () => {
    await using harness = await staged({ maxPendingRequests: 2 })
    harness.node.hold()
    const waiting = [1, 2].map(() => harness.client.call('KV/Put', put).catch(() => {}))
    await harness.node.holding(2)
    await expect(harness.client.call('KV/Put', put)).rejects.toMatchObject(tooMany)
    await expect(harness.client.call('KV/Range', range)).rejects.toMatchObject(tooMany)
    harness.time.advance(7_400)
    await Promise.all(waiting)
  })

  test('enforces the pending bytes limit and releases capacity on completion', async () => {
    await using harness = await staged({ maxPendingBytes: 3_000 })
    const large = { key: text('a'), value: new Uint8Array(2_000) }
    await harness.client.call('KV/Put', large)
    await harness.client.call('KV/Put', large)
    harness.node.hold()
    const waiting = harness.client.call('KV/Put', large).catch(() => {})
    await harness.node.holding(1)
    await expect(harness.client.call('KV/Put', large)).rejects.toMatchObject(tooMany)
    harness.node.release()
    await waiting
    expect(await harness.client.call('KV/Put', large)).toHaveProperty('header')
  })
})

describe('without a leader', () => {
  test.each([{ isLeaderDown: true }, { term: 9 }] as const)(
    'requests with hasleader metadata are accepted during a brief election (status: %j)',
    async (change) => {
      await using harness = await staged()
      harness.node.changeStatus({ leader: null, ...change })
      const options = { metadata: { hasleader: 'true' } }
      const ask = () => harness.client.call('KV/Range', { ...range, serializable: true }, options)
      expect(await ask()).toHaveProperty('header')
      harness.time.advance(999)
      expect(await ask()).toHaveProperty('header')
      harness.time.advance(1)
      await expect(ask()).rejects.toMatchObject(refused(14, 'etcdserver: no leader'))
    },
  )

  test('without a leader, only requests with hasleader metadata fail immediately', async () => {
    await using harness = await staged()
    harness.node.changeStatus({ leader: null })
    const options = { metadata: { hasleader: 'true' } }
    const serializable = { ...range, serializable: true }
    await expect(harness.client.call('KV/Range', serializable, options)).rejects.toMatchObject(
      refused(14, 'etcdserver: no leader'),
    )
    expect(await harness.client.call('KV/Range', serializable)).toHaveProperty('header')
    harness.node.changeStatus({ leader: 'abc', term: 3, appliedTerm: 3 })
    expect(await harness.client.call('KV/Range', serializable, options)).toMatchObject({
      header: { raft_term: 3 },
    })
  })
})

describe('a stopped node', () => {
  test('requests fail with "server stopped" after the Raft node fails', async () => {
    await using harness = await staged()
    const { node, client } = harness
    const stopped = new RaftError('STOPPED', 'the disk failed')
    node.failWith(stopped)
    node.failWatches(stopped)
    node.changeStatus({})
    await expect(client.call('KV/Put', put)).rejects.toMatchObject(
      refused(14, 'etcdserver: server stopped'),
    )
    await expect(
      client.call('KV/Put', put, { metadata: { hasleader: 'true' } }),
    ).rejects.toMatchObject(refused(14, 'etcdserver: no leader'))
  })
})

describe('on a learner', () => {
  test('a learner serves only serializable reads, status and health checks', async () => {
    await using harness = await staged()
    const { node, client } = harness
    const { membership } = node.status()
    const learners = membership.voters
    node.changeStatus({ membership: { ...membership, voters: ['abc'], learners } })
    const refusal = refused(9, 'etcdserver: rpc not supported for learner')
    for (const [method, request] of [
      ['KV/Put', put],
      ['KV/Range', range],
      ['KV/Txn', {}],
      ['Cluster/MemberList', {}],
      ['Maintenance/HashKV', {}],
    ] as const)
      await expect(client.call(method, request)).rejects.toMatchObject(refusal)
    expect(await client.call('KV/Range', { ...range, serializable: true })).toHaveProperty('header')
    expect(await client.call('Maintenance/Status')).toMatchObject({ isLearner: true })
    expect(await client.call('Health/Check')).toEqual({ status: 1 })
  })
})

describe('disposal', () => {
  test('shutdown lets in-flight calls finish and rejects new calls', async () => {
    const harness = await staged()
    harness.node.hold()
    const answer = harness.client.call('KV/Put', put)
    await harness.node.holding(1)
    const disposed = harness.server[Symbol.asyncDispose]()
    harness.node.release()
    expect(await answer).toHaveProperty('header')
    await disposed
    await harness.server[Symbol.asyncDispose]()
    await expect(
      harness.client.call('KV/Range', range, { deadline: Date.now() + 5_000 }),
    ).rejects.toMatchObject({ code: 14 })
    harness.client[Symbol.dispose]()
  })

  test('aborts calls after the shutdown timeout', async () => {
    const harness = await staged()
    harness.node.hold()
    const answer = expect(harness.client.call('KV/Put', put)).rejects.toMatchObject({ code: 14 })
    await harness.node.holding(1)
    const disposed = harness.server[Symbol.asyncDispose]()
    harness.time.advance(1)
    await disposed
    await answer
    harness.client[Symbol.dispose]()
  })
})

test('drains in-process calls until the shutdown timeout', async () => {
  await using harness = await staged()
  const { node, server, time } = harness
  node.hold()
  const stuck = server.client.put('a', '1')
  await node.holding(1)
  const closing = server[Symbol.asyncDispose]()
  const late = server.client.put('b', '2')
  time.advance(1)
  await Promise.all([
    expect(stuck).rejects.toMatchObject({ outcome: 'unknown' }),
    expect(late).rejects.toMatchObject({ outcome: 'not-applied' }),
    closing,
  ])
})
