/** A seeded random number generator that produces the same sequence on every platform. */
export interface Random {
  /** Returns a uniformly distributed number in [0, 1). */
  next(): number
  /** Returns true with the given probability. */
  chance(probability: number): boolean
  /** Returns an integer between `least` and `most`, inclusive. */
  whole(least: number, most: number): number
  /** Returns an exponentially distributed number with the given mean. */
  exponential(mean: number): number
  /** Returns a random element of a non-empty array. */
  pick<Value>(values: readonly Value[]): Value
  /** Returns a shuffled copy of the array. */
  shuffle<Value>(values: readonly Value[]): Value[]
  /**
   * Derives an independent generator from the seed and `name`, so that components do not affect
   * each other's random sequences. Changing the name changes the simulation for every seed.
   */
  derive(name: string): Random
}

export function createRandom(seed: string): Random {
  return new Xoshiro(seed)
}

/** The xoshiro128** generator by Blackman and Vigna. */
class Xoshiro implements Random {
  readonly #seed: string
  readonly #state: Uint32Array

  constructor(seed: string) {
    this.#seed = seed
    this.#state = spread(seed)
  }

  #bits(): number {
    const s = this.#state
    const [s0, s1, s2, s3] = s as unknown as [number, number, number, number]
    const result = Math.imul(rotate(Math.imul(s1, 5), 7), 9) >>> 0
    const t2 = s2 ^ s0
    const t3 = s3 ^ s1
    s[1] = s1 ^ t2
    s[0] = s0 ^ t3
    s[2] = t2 ^ (s1 << 9)
    s[3] = rotate(t3, 11)
    return result
  }

  next(): number {
    return this.#bits() / 2 ** 32
  }

  chance(probability: number): boolean {
    return this.next() < probability
  }

  whole(least: number, most: number): number {
    return least + Math.floor(this.next() * (most - least + 1))
  }

  exponential(mean: number): number {
    return -Math.log(1 - this.next()) * mean
  }

  pick<Value>(values: readonly Value[]): Value {
    if (values.length === 0) throw new RangeError('cannot pick from an empty list')
    return values[this.whole(0, values.length - 1)] as Value
  }

  shuffle<Value>(values: readonly Value[]): Value[] {
    const shuffled = [...values]
    for (let last = shuffled.length - 1; last > 0; last--) {
      const other = this.whole(0, last)
      const value = shuffled[last] as Value
      shuffled[last] = shuffled[other] as Value
      shuffled[other] = value
    }
    return shuffled
  }

  derive(name: string): Random {
    return new Xoshiro(`${this.#seed}/${name}`)
  }
}

function rotate(word: number, by: number): number {
  return (word << by) | (word >>> (32 - by))
}

/** Expands a seed string into the generator state by applying splitmix32 to its hash. */
function spread(seed: string): Uint32Array {
  let hash = 0x811c9dc5
  for (let at = 0; at < seed.length; at++)
    hash = Math.imul(hash ^ seed.charCodeAt(at), 0x01000193) >>> 0
  return Uint32Array.from({ length: 4 }, (_, lane) => {
    let word = (hash + Math.imul(lane + 1, 0x9e3779b9)) >>> 0
    word = Math.imul(word ^ (word >>> 16), 0x21f0aaad)
    word = Math.imul(word ^ (word >>> 15), 0x735a2d97)
    return (word ^ (word >>> 15)) >>> 0
  })
}
