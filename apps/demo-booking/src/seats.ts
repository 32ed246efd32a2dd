/** The replicated state: a customer holds a seat, and then has a short time to buy it. */
import { type Context, defineMachine } from '@coracle/replica'

export const HOLD_MS = 1_000

export interface Order {
  readonly seat: number
  readonly customer: string
}

interface Seats<Sale> {
  readonly holds: Map<number, string>
  readonly sold: Map<number, Sale>
  holdsGranted: number
  holdsExpired: number
}

export const seatsV1 = defineMachine({
  initial: noSeats<string>,
  commands: {
    hold,
    buy: (context, order: Order) => sell(context, order, order.customer),
  },
  onTimer: expire,
})

/** Version 2 also records the time of each sale. */
export const seatsV2 = defineMachine({
  version: 2,
  previous: seatsV1,
  initial: noSeats<{ customer: string; at: Date | null }>,
  migrate: (state) => ({
    ...state,
    sold: new Map([...state.sold].map(([seat, customer]) => [seat, { customer, at: null }])),
  }),
  commands: {
    hold,
    buy: (context, order: Order) =>
      sell(context, order, { customer: order.customer, at: new Date(context.now) }),
  },
  onTimer: expire,
})

function noSeats<Sale>(): Seats<Sale> {
  return { holds: new Map(), sold: new Map(), holdsGranted: 0, holdsExpired: 0 }
}

function hold({ state, timers }: Context<Seats<unknown>>, { seat, customer }: Order): boolean {
  if (state.sold.has(seat) || state.holds.has(seat)) return false
  state.holds.set(seat, customer)
  state.holdsGranted += 1
  timers.set(`${seat}`, HOLD_MS)
  return true
}

function sell<Sale>(
  { state, timers }: Context<Seats<Sale>>,
  { seat, customer }: Order,
  sale: Sale,
): boolean {
  if (state.holds.get(seat) !== customer) return false
  state.holds.delete(seat)
  state.sold.set(seat, sale)
  timers.delete(`${seat}`)
  return true
}

function expire({ state }: Context<Seats<unknown>>, seat: string): void {
  state.holds.delete(Number(seat))
  state.holdsExpired += 1
}
