import { RaftError, type RaftNode } from '@coracle/raft-core'
import { type MemberContext, succeeds } from '../../member/context.ts'

const BLOCKED = 'the main thread of this member is blocked'

/**
 * Transfers leadership to another member if the main thread hangs. Otherwise the worker would keep
 * sending heartbeats, and this member would remain leader while unable to run tasks such as lease
 * expiry.
 */
export class Watchdog {
  /** The health warning to report while the main thread is blocked. Null at all other times. */
  warning: string | null = null
  /**
   * Resolves once the watchdog has restored `leaderPriority`, which it sets to 0 while the main
   * thread is blocked.
   */
  recovered: Promise<void> = Promise.resolve()
  readonly #node: RaftNode
  readonly #context: MemberContext
  #isWaiting = false

  constructor(node: RaftNode, context: MemberContext, ping: () => Promise<void>) {
    this.#node = node
    this.#context = context
    context.lifetime.spawn(this.#run(ping))
  }

  /**
   * Pings the main thread continuously. The timeout is measured in worker ticks, so that a pause of
   * the entire process is not mistaken for a blocked main thread.
   */
  async #run(ping: () => Promise<void>): Promise<never> {
    const { lifetime, settings } = this.#context
    for (let ticks = 0; ; ticks += 1) {
      if (!this.#isWaiting) {
        ticks = 0
        this.#isWaiting = true
        lifetime.spawn(ping().then(() => (this.#isWaiting = false)))
      } else if (ticks * settings.node.tickMs >= settings.stallMs) {
        this.recovered = this.#avoidLeadership()
        await this.recovered
      }
      await lifetime.sleep(settings.node.tickMs)
    }
  }

  async #avoidLeadership(): Promise<void> {
    const { lifetime, settings } = this.#context
    const { log, node } = settings
    this.warning = BLOCKED
    const message = `${BLOCKED}: it avoids leadership until the thread responds`
    log({ level: 'warn', type: 'main-thread-blocked', message })
    const configured = await this.#reconfigure({})
    await this.#reconfigure({ leaderPriority: 0 })
    // A member with priority 0 can still be elected, so transfer leadership again whenever that
    // happens.
    for (let ticks = 0, attempts = 0; this.#isWaiting; ticks += 1) {
      if (ticks % node.electionTicks === 0 && this.#node.status().role === 'leader')
        await this.#transfer(attempts++)
      await lifetime.sleep(node.tickMs)
    }
    await this.#reconfigure({ leaderPriority: configured })
    this.warning = null
    log({ level: 'info', type: 'main-thread-resumed', message: 'the main thread responds again' })
  }

  /**
   * Reconfigures the node and returns its `leaderPriority`. Retries if the node has too many
   * pending operations.
   */
  async #reconfigure(changes: { readonly leaderPriority?: number }): Promise<number> {
    for (;;) {
      try {
        return (await this.#node.reconfigure(changes)).leaderPriority
      } catch (error) {
        if (!(error instanceof RaftError)) throw error
      }
      await this.#context.lifetime.sleep(this.#context.settings.node.tickMs)
    }
  }

  /**
   * Transfers leadership. Repeated attempts rotate through the responsive voters, because the first
   * target's main thread may also be blocked.
   */
  async #transfer(attempt: number): Promise<void> {
    const { peers, membership } = this.#node.status()
    const { electionTicks } = this.#context.settings.node
    const voters = peers.filter(
      ({ id, silentTicks }) => membership.voters.includes(id) && silentTicks < electionTicks,
    )
    if (voters.length === 0) return
    const to = attempt === 0 ? undefined : voters[attempt % voters.length]?.id
    await succeeds(this.#node.transferLeadership(to))
  }
}
