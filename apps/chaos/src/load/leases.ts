/**
 * Clients renew leases for a while and then stop. Checks that each lease eventually expires, but no
 * sooner than one TTL after its last successful renewal was sent, even if the leader changes.
 */
import { setTimeout } from 'node:timers/promises'
import { ClientError, Code } from '@coracle/etcd-client'
import pMap from 'p-map'
import type { Report } from '../report.ts'
import type { Target } from '../target.ts'
import { backOff } from './back-off.ts'

/** Hundreds of leases can be due after a fault, too many to read one by one on a busy machine. */
const CONCURRENT_READS = 16
const CLIENTS = 4
const TTL_SECONDS = 3
const TTL_MS = TTL_SECONDS * 1_000

/**
 * How long a lease may outlive its TTL. Every leader election extends all leases, so this allows
 * for several elections.
 */
export const OVERDUE_MS = 60_000

export interface Leases {
  /** Resolves after the signal has aborted and all clients have stopped. */
  readonly done: Promise<unknown>
  /**
   * Returns the keys of leases that are more than `byMs` overdue. Requires an available cluster.
   */
  overdue(byMs: number): Promise<readonly string[]>
  /** The number of leases that have not expired yet. */
  readonly left: number
}

/** A key with a lease. */
interface Leased {
  readonly key: string
  readonly id: bigint
  /** Earliest permitted expiry time. */
  livesUntil: number
  /** Latest expected expiry time, allowing for in-flight renewals. */
  expiresBy: number
}

export function keepLeases(cluster: Target, report: Report, signal: AbortSignal): Leases {
  const left = new Set<Leased>()
  let made = 0

  const grant = async (): Promise<Leased> => {
    const sentAt = performance.now()
    const { id } = await cluster.anyClient().leases.grant(TTL_SECONDS)
    const key = `leased/${made++}`
    const leased = { key, id, livesUntil: sentAt + TTL_MS, expiresBy: performance.now() + TTL_MS }
    left.add(leased)
    await cluster.anyClient().put(key, '', { lease: id })
    return leased
  }

  const renew = async (leased: Leased): Promise<void> => {
    const sentAt = performance.now()
    // A failed renewal may still have been applied.
    leased.expiresBy = sentAt + 2 * TTL_MS
    try {
      await cluster.anyClient().leases.renew(leased.id)
      leased.livesUntil = sentAt + TTL_MS
    } catch (error) {
      if (!(error instanceof ClientError && error.code === Code.NOT_FOUND)) throw error
      expectExpired(leased, 'could not be renewed')
    }
  }

  const check = async (leased: Leased): Promise<void> => {
    const pair = await cluster.anyClient().get(leased.key)
    if (pair === null) expectExpired(leased, 'had lost its key')
    else report.count('leases checked before their expiry')
  }

  const expectExpired = ({ key, livesUntil }: Leased, what: string): void => {
    const early = livesUntil - performance.now()
    if (early > 0)
      report.violation(
        'no early lease expiry',
        `the lease of ${key} ${what} ${early.toFixed(0)} ms before its expiry`,
      )
  }

  const useLease = async (): Promise<void> => {
    const leased = await grant()
    report.count('leases granted')
    const renewals = Math.floor(Math.random() * 8)
    for (let i = 0; i < renewals && !signal.aborted; i += 1) {
      await setTimeout(TTL_MS / 4)
      // The lease may legitimately have expired by now.
      if (performance.now() > leased.livesUntil) return
      await (Math.random() < 0.7 ? renew : check)(leased).catch(backOff)
    }
  }

  const clients = Array.from({ length: CLIENTS }, async () => {
    while (!signal.aborted) await useLease().catch(backOff)
  })
  return {
    done: Promise.all(clients),
    async overdue(byMs) {
      const now = performance.now()
      const late: string[] = []
      const due = [...left].filter(({ expiresBy }) => expiresBy <= now)
      const read = async (leased: Leased): Promise<void> => {
        const pair = await cluster.anyClient().get(leased.key)
        if (pair === null) left.delete(leased)
        else if (leased.expiresBy + byMs < now) late.push(leased.key)
      }
      await pMap(due, read, { concurrency: CONCURRENT_READS })
      return late
    },
    get left() {
      return left.size
    },
  }
}
