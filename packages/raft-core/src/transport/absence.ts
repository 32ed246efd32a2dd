/** One hang-up may be that of a proxy that reloads, or of a peer that has too many connections. */
const HANG_UPS = 3

/** The errors of an address at which nothing listens. Some libraries have them only in their text. */
const NOBODY_LISTENS = /\bconnect (ECONNREFUSED|ENOENT)\b/
const SILENCE = /\bconnect ETIMEDOUT\b/

/**
 * How an attempt to connect has failed. A proxy accepts for a process that has ended, and then hangs up
 * without a byte.
 */
export type Failure = 'refused' | 'hung up' | 'other'

/** Tells from failed attempts whether a peer's process has ended. A round tries each address once. */
export class Absence {
  readonly #round = new Set<Failure>()
  /** The rounds without a sign of life, since the last one with. */
  #rounds = 0

  note(failure: Failure): void {
    this.#round.add(failure)
  }

  /** All addresses have failed. Returns whether that shows that nobody is there. */
  endRound(): boolean {
    const needed = this.#round.has('hung up') ? HANG_UPS : 1
    this.#rounds = this.#round.has('other') ? 0 : this.#rounds + 1
    this.#round.clear()
    return this.#rounds >= needed
  }

  /** An attempt has succeeded. */
  reset(): void {
    this.#round.clear()
    this.#rounds = 0
  }
}

/**
 * Node reports the failures of a name with several IP addresses as one error. Some may be unusable
 * from here; but the peer may listen at one that is silent.
 */
export function isRefusal(reason: unknown): boolean {
  const failures = (reason instanceof AggregateError ? reason.errors : [reason]).map(String)
  return (
    failures.some((why) => NOBODY_LISTENS.test(why)) && !failures.some((why) => SILENCE.test(why))
  )
}
