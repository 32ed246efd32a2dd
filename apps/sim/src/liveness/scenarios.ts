import type { Message } from '@coracle/raft-core'
import { failureOf } from '../harness/requests.ts'
import { checkCommitDelay, createBacklog } from './backlog.ts'
import type { Deployment } from './deployment.ts'
import { FAULTS } from './faults.ts'
import { sendMixedCosts } from './mixed-costs.ts'
import { ELECTION_MS, type FaultName, KEEP_ENTRIES, type Plan } from './plan.ts'

/**
 * A test scenario in which one member has a persistent fault while the majority stays healthy.
 * Durations are measured in election timeouts.
 */
export interface Scenario {
  /** Overrides for the randomly generated simulation parameters. */
  readonly plan?: Partial<Plan>
  /** Warm-up period before the liveness checks start. Default: 15 election timeouts. */
  readonly gracePeriod?: number
  /** How long the liveness checks run. Default: 20 election timeouts. */
  readonly duration?: number
  /** Maximum number of elections allowed while the liveness checks run. Default: 0. */
  readonly maxElections?: number
  inject(deployment: Deployment): Promise<void> | void
  /** Checks the final state of the faulty member. */
  verify?(deployment: Deployment): Promise<void> | void
}

/**
 * Equal leader priorities prevent the faulty member from reclaiming leadership after it recovers.
 */
const EQUAL = { priorities: [1, 1] } as const
const LIGHT_LOAD = { ...EQUAL, load: 'light' } as const

const hangDisk = onVictim('hung disk')
const slowDownDisk = onVictim('stalling disk')

export const SCENARIOS: Readonly<Record<string, Scenario>> = {
  'no fault': { plan: EQUAL, gracePeriod: 0, inject() {} },
  'transient faults': {
    plan: LIGHT_LOAD,
    gracePeriod: 5,
    duration: 5,
    inject: (deployment) => deployment.injectTransientFaults(15),
  },
  'member is down': { inject: onVictim('down') },
  'member receives nothing': { inject: onVictim('receives nothing') },
  'member sends nothing': { inject: onVictim('sends nothing') },

  'leader of distant followers is down': {
    plan: { ...EQUAL, victim: 'leader', voters: 3, roundTripMs: 500 },
    gracePeriod: 0,
    async inject(deployment) {
      const { world, victim, term } = deployment
      victim.crash()
      await world.sleepTimeouts(10)
      if (deployment.term > term + 2) world.violated('elections stop', 'the vote split repeatedly')
    },
  },

  'member is partitioned': {
    inject: onVictim('partitioned'),
    verify({ world, victim }) {
      if (victim.node?.status().leader !== null)
        world.violated('lost leader is reported', `${victim.address} still reports a leader`)
    },
  },

  'learner is removed while it is down': {
    plan: { victim: 'learner' },
    gracePeriod: 0,
    async inject(deployment) {
      const { victim, world } = deployment
      victim.crash()
      await deployment.atLeader((node) =>
        node.changeMembership([{ type: 'remove', id: victim.id }]),
      )
      await world.sleepTimeouts(3)
      victim.start()
    },
    verify({ world, victim }) {
      if (!victim.isRemoved) world.violated('removed member stops', 'the learner is still running')
    },
  },

  'disk hangs': { inject: hangDisk },

  'disk is slow': { inject: slowDownDisk },

  'disk of a distant leader is slow': {
    plan: { victim: 'leader', roundTripMs: 500 },
    inject: slowDownDisk,
    verify: checkReplaced,
  },

  /** This happens when every process has a busy thread pool. An election would not help. */
  'all disks are slow': {
    plan: { ...LIGHT_LOAD, roundTripMs: 20 },
    gracePeriod: 0,
    inject: slowDownAllDisks,
  },

  'all disks but one are slow': {
    plan: { ...LIGHT_LOAD, victim: 'follower', roundTripMs: 20 },
    gracePeriod: 0,
    inject(deployment) {
      slowDownAllDisks(deployment)
      deployment.victim.disk.beforeWrite = null
    },
  },

  'disk of the leader hangs while the other disks are briefly slow': {
    plan: { ...LIGHT_LOAD, victim: 'leader' },
    gracePeriod: 25,
    inject(deployment) {
      slowDownAllDisks(deployment)
      hangDisk(deployment)
      deployment.world.clock.after(8 * ELECTION_MS, () => {
        for (const { disk } of deployment.healthy) disk.beforeWrite = null
      })
    },
    verify: checkReplaced,
  },

  'disk hangs as soon as its member leads': {
    plan: { ...LIGHT_LOAD, victim: 'follower' },
    async inject(deployment) {
      const { victim } = deployment
      victim.disk.beforeWrite = async () => {
        if (victim.node?.status().role === 'leader') await never()
      }
      await deployment.atLeader((node) => node.transferLeadership(victim.id))
    },
    verify: checkReplaced,
  },

  'state machine of the leader hangs': {
    plan: { victim: 'leader', load: 'light' },
    inject: onVictim('hung state machine'),
    verify: checkReplaced,
  },

  /** The node abandons the stream after 60 election timeouts, and then takes another snapshot. */
  'snapshot stream of the state machine hangs once': {
    plan: { ...LIGHT_LOAD, victim: 'follower', voters: 3, tickMs: 200 },
    duration: 65,
    inject: ({ victim }) => victim.hangNextSnapshot(),
    verify({ world, victim }) {
      const { commitIndex = Infinity, snapshotIndex = 0 } = victim.node?.status() ?? {}
      if (commitIndex - snapshotIndex > 2 * KEEP_ENTRIES)
        world.violated('bounded log', `${victim.address} has no snapshot after ${snapshotIndex}`)
    },
  },

  'leadership is transferred behind a backlog': {
    plan: { ...EQUAL, victim: 'follower', load: 'saturating', roundTripMs: 80 },
    gracePeriod: 0,
    duration: 5,
    inject() {},
    async verify({ world, victim, leader }) {
      const failure = await failureOf(Promise.resolve(leader?.node?.transferLeadership(victim.id)))
      if (failure !== null) world.violated('leadership transfers complete', failure.message)
    },
  },

  /**
   * This scenario allows a few elections. The cluster keeps transferring leadership to the
   * highest-priority member, which then crashes. Backoff slows this cycle down but cannot stop it.
   */
  'preferred member crashes whenever it leads': {
    plan: {
      victim: 'leader',
      priorities: [1, 0],
      load: 'light',
      voters: 3,
      tickMs: 200,
      roundTripMs: 2,
    },
    gracePeriod: 60,
    duration: 30,
    maxElections: 4,
    inject({ world, victim, healthy }) {
      const crashIfLeader = (): void => {
        if (victim.node?.status().role === 'leader') {
          victim.crash()
          for (const host of healthy) world.network.reportExit(victim, host)
          world.clock.after(ELECTION_MS, () => victim.start())
        }
        world.clock.after(ELECTION_MS, crashIfLeader)
      }
      crashIfLeader()
    },
  },

  'leader probes its followers while large entries are in transit': {
    plan: { ...EQUAL, victim: 'leader', load: 'large commands' },
    gracePeriod: 12,
    inject({ world, victim, healthy }) {
      world.clock.after(2.5 * ELECTION_MS, () => {
        for (const { id } of healthy) victim.process?.handlers?.onUnreachable(id)
      })
    },
  },

  'appends are acknowledged steadily behind a backlog': {
    plan: {
      ...LIGHT_LOAD,
      victim: 'leader',
      voters: 3,
      roundTripMs: 20,
      tickMs: 200,
      hasBulkLane: true,
      snapshotEntries: 1_000,
    },
    gracePeriod: 0,
    duration: 5,
    inject: createBacklog,
    verify: checkCommitDelay,
  },

  'expensive commands follow a burst of cheap ones': {
    plan: {
      ...LIGHT_LOAD,
      victim: 'leader',
      roundTripMs: 2,
      bytesPerMs: 5_000,
      snapshotEntries: 0,
      snapshotBytes: 16 << 20,
    },
    gracePeriod: 0,
    duration: 1,
    inject() {},
    verify: sendMixedCosts,
  },

  /**
   * Simulates a network path that drops large packets. Heartbeats arrive, but the connection for
   * log entries keeps timing out.
   */
  'leader delivers heartbeats but no entries': {
    plan: { ...LIGHT_LOAD, victim: 'leader' },
    // Use a longer grace period. After a split vote, the faulty member can be re-elected because it
    // has the longest Raft log.
    gracePeriod: 35,
    inject({ world, victim, healthy }) {
      victim.shouldDrop = ({ type }) => type === 'append-entries'
      const reconnect = (): void => {
        for (const { id } of healthy) victim.process?.handlers?.onUnreachable(id)
        world.clock.after(4 * ELECTION_MS, reconnect)
      }
      reconnect()
    },
  },

  'forwarded proposals are lost': loseOccasionally('propose'),
  'read index requests are lost': loseOccasionally('read-index'),

  'snapshot receiver stalls permanently': {
    gracePeriod: 5,
    duration: 35,
    inject: (deployment) => receiveSnapshot(deployment, never),
  },

  'snapshot receiver is slower than the writes': {
    gracePeriod: 5,
    duration: 35,
    inject: (deployment) => receiveSnapshot(deployment, () => deployment.world.sleepTimeouts(12)),
  },

  'snapshot receiver fails every transfer': {
    inject: (deployment) =>
      receiveSnapshot(deployment, () => Promise.reject(new Error('no space'))),
    verify({ world, victim }) {
      if (victim.transfers > 15) world.violated('retries back off', `${victim.transfers} transfers`)
    },
  },

  'snapshot write hangs while the leader keeps retrying': {
    plan: { ...LIGHT_LOAD, roundTripMs: 20 },
    inject(deployment) {
      for (const host of deployment.healthy) host.resetsTransfersAfterMs = 2 * ELECTION_MS
      return receiveSnapshot(deployment, async () => hangDisk(deployment))
    },
  },

  'first snapshot transfer hangs': {
    plan: LIGHT_LOAD,
    duration: 30,
    inject: (deployment) =>
      receiveSnapshot(deployment, async () => {
        if (deployment.victim.transfers === 1) await never()
      }),
    verify: (deployment) => checkCaughtUp(deployment, 2),
  },

  /** The receiver never learns that the former leader has abandoned the transfer. */
  'snapshot transfer of a former leader hangs': {
    plan: LIGHT_LOAD,
    async inject(deployment) {
      const { world, victim, healthy } = deployment
      await receiveSnapshot(deployment, async () => {
        if (victim.transfers === 1) await never()
      })
      await world.eventually('a transfer has started', () => victim.transfers > 0)
      const successor = world.random.pick(healthy.filter((host) => host !== deployment.leader))
      await deployment.atLeader((node) => node.transferLeadership(successor.id))
    },
    verify: (deployment) => checkCaughtUp(deployment, 2),
  },

  'every snapshot transfer pauses for longer than the stall timeout': {
    plan: { ...LIGHT_LOAD, voters: 3, tickMs: 200, stateBytes: 100_000 },
    duration: 90,
    inject(deployment) {
      const { world, victim } = deployment
      let paused = 0
      return receiveSnapshot(deployment, async () => {
        if (paused === victim.transfers) return
        paused = victim.transfers
        await world.sleepTimeouts(32)
      })
    },
    verify: (deployment) => checkCaughtUp(deployment, 2),
  },

  'snapshots are taken more often than once per round trip': {
    plan: { ...EQUAL, load: 'small commands', voters: 3, roundTripMs: 500, snapshotEntries: 1 },
    duration: 5,
    inject: (deployment) => deployment.makeVictimNeedSnapshot(),
    verify: (deployment) => checkCaughtUp(deployment, 1),
  },

  'snapshot transfer is slow': {
    plan: { ...LIGHT_LOAD, voters: 3, stateBytes: 120_000 },
    duration: 50,
    inject: (deployment) => receiveSnapshot(deployment, () => deployment.world.sleepTimeouts(0.25)),
    verify: (deployment) => checkCaughtUp(deployment, 1),
  },
}

function loseOccasionally(lostType: Message['type']): Scenario {
  return {
    plan: LIGHT_LOAD,
    gracePeriod: 0,
    inject({ world, healthy }) {
      for (const host of healthy) {
        let lostAtMs = -Infinity
        host.shouldDrop = ({ type }) => {
          if (type !== lostType || world.clock.now < lostAtMs + 8 * ELECTION_MS) return false
          lostAtMs = world.clock.now
          return true
        }
      }
    },
  }
}

function onVictim(fault: FaultName): (deployment: Deployment) => void {
  return (deployment) => FAULTS[fault].inject(deployment, deployment.victim)
}

function slowDownAllDisks({ world, victim, healthy }: Deployment): void {
  for (const { disk } of [victim, ...healthy])
    disk.beforeWrite = () => world.sleepTimeouts(1.4 + world.random.next() / 5)
}

function receiveSnapshot(deployment: Deployment, beforeChunk: () => Promise<void>): Promise<void> {
  deployment.victim.beforeChunk = beforeChunk
  return deployment.makeVictimNeedSnapshot()
}

function checkReplaced({ world, victim, leader }: Deployment): void {
  if (leader === victim)
    world.violated('leadership transfers complete', 'the slow member is still the leader')
}

function checkCaughtUp({ world, victim, leader }: Deployment, maxTransfers: number): void {
  const lag =
    (leader?.node?.status().commitIndex ?? Infinity) - (victim.node?.status().appliedIndex ?? 0)
  if (lag > KEEP_ENTRIES || victim.transfers > maxTransfers)
    world.violated(
      'follower catches up',
      `${victim.address} lags by ${lag} entries after ${victim.transfers} snapshot transfers`,
    )
}

function never(): Promise<never> {
  return new Promise(() => {})
}
