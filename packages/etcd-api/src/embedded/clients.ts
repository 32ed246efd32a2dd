/**
 * In-process clients for embedded members. They support failover, survive restarts and share a
 * test-controlled clock.
 */
import type { ClientOptions, EtcdClient } from '@coracle/etcd-client'
import {
  type Carrier,
  CLIENT_OPTIONS,
  clientOver,
  type Connection,
  NotSentError,
} from '@coracle/etcd-client/internal'
import type { Environment } from '@coracle/raft-core'
import { checkOptionNames } from '@coracle/raft-core/checks'
import { copyOptions } from '@coracle/raft-core/internal'
import { stopped } from '../protocol/errors.ts'
import type { Member } from './member.ts'
import { AdjustableClock } from './adjustable-clock.ts'

/** A stable reference to a member across restarts. */
export interface MemberSlot {
  readonly name: string
  /** Null while the member is stopped. */
  readonly member: Member | null
}

export class Clients {
  readonly #clock: AdjustableClock
  readonly #ended = new AbortController()
  readonly #keepAlives = new Set<Promise<unknown>>()

  constructor(environment: Environment) {
    this.#clock = new AdjustableClock(environment)
  }

  connect(slots: readonly MemberSlot[], options: ClientOptions = {}): EtcdClient {
    checkOptionNames('connect', options, CLIENT_OPTIONS)
    return clientOver(this.#carrier(slots), {
      ...copyOptions(options, CLIENT_OPTIONS),
      environment: this.#clock,
    })
  }

  /** Advances the clock and waits for any triggered keep-alives to complete. */
  async advance(ms: number): Promise<void> {
    this.#clock.advance(ms)
    await Promise.allSettled(this.#keepAlives)
    await new Promise<void>((resolve) => this.#clock.schedule(resolve))
  }

  end(): void {
    this.#ended.abort(stopped)
  }

  #carrier(slots: readonly MemberSlot[]): Carrier {
    const endpoint = slots.map(({ name }) => name).join(', ')
    let turn = 0
    let current: { slot: MemberSlot; member: Member; connection: Connection } | null = null
    const choose = (): typeof current => {
      for (let tried = 0; tried < slots.length; tried++) {
        const slot = slots[turn++ % slots.length] as MemberSlot
        const { member } = slot
        if (member === null) continue
        const connection = this.#connection(slot.name, member, () => {
          if (current?.connection === connection) current = null
        })
        return { slot, member, connection }
      }
      return null
    }
    const update = (): typeof current => {
      if (current === null || current.slot.member !== current.member) current = choose()
      return current
    }
    return {
      endpoint,
      ended: this.#ended.signal,
      ready: () => update()?.connection ?? null,
      findLocalMember: () => update()?.member.server.carrier.findLocalMember?.() ?? null,
      connect: () => Promise.reject(new NotSentError(`cannot connect to ${endpoint} (stopped)`)),
      async close() {},
    }
  }

  #connection(endpoint: string, { server }: Member, abandon: () => void): Connection {
    const direct = server.carrier.ready() as Connection
    return {
      endpoint,
      abandon,
      open: (method, metadata) => direct.open(method, metadata),
      call: (method, request, metadata) => {
        const call = direct.call(method, request, metadata)
        if (method.route === '/etcdserverpb.Lease/LeaseKeepAlive') this.#track(call.response)
        return call
      },
    }
  }

  #track(keepAlive: Promise<unknown>): void {
    const forget = (): boolean => this.#keepAlives.delete(keepAlive)
    this.#keepAlives.add(keepAlive)
    keepAlive.then(forget, forget)
  }
}
