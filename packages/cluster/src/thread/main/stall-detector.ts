import type { NodeOptions, NodeStatus } from '@coracle/raft-core'
import type { MemberContext } from '../../member/context.ts'

interface Parts extends Pick<MemberContext, 'settings' | 'lifetime'> {
  /** Changes on every tick of the worker. */
  readonly heartbeat: { read(): number }
  readonly status: { read(): NodeStatus }
  /** Holds the node's current options, which `reconfigure` can change. */
  readonly requests: { readonly options: NodeOptions }
}

export const WORKER_STALLED = 'the Raft worker thread is unresponsive'

/**
 * Detects a stalled worker thread, whose last published status can no longer be trusted. Uses only
 * the main thread's clock, because the clocks of two threads can have different origins.
 */
export class StallDetector {
  isStalled = false
  /** Called after `isStalled` changes. */
  onChange: (() => void) | undefined
  readonly #parts: Parts

  constructor(parts: Parts) {
    this.#parts = parts
    parts.lifetime.spawn(this.#run())
  }

  async #run(): Promise<never> {
    const { settings, lifetime, heartbeat } = this.#parts
    const { environment, node } = settings
    for (let silentMs = 0; ;) {
      const [beat, sinceMs] = [heartbeat.read(), environment.now()]
      await lifetime.sleep(node.tickMs)
      const limitMs = this.#limitMs()
      // One long interval is not enough, because it can mean that the entire process was paused.
      const elapsedMs = Math.min(environment.now() - sinceMs, limitMs / 2)
      silentMs = heartbeat.read() === beat ? silentMs + elapsedMs : 0
      if (silentMs >= limitMs !== this.isStalled) this.#toggle()
    }
  }

  /** A leader's status expires as soon as the other voters can elect a new leader. */
  #limitMs(): number {
    const { settings, status, requests } = this.#parts
    const { role, membership } = status.read()
    const { electionTicks, tickMs } = requests.options
    const isReplaceable = role === 'leader' && membership.voters.length > 1
    return Math.max(settings.electionMs, isReplaceable ? electionTicks * tickMs : settings.stallMs)
  }

  #toggle(): void {
    const { log } = this.#parts.settings
    this.isStalled = !this.isStalled
    this.onChange?.()
    if (this.isStalled) {
      const message = `${WORKER_STALLED}: this member cannot lead or serve requests until the thread resumes. Check its disk`
      log({ level: 'warn', type: 'worker-thread-blocked', message })
    } else {
      const message = 'the Raft worker thread responds again'
      log({ level: 'info', type: 'worker-thread-resumed', message })
    }
  }
}
