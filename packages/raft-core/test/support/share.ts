import * as fc from 'fast-check'

/**
 * A uniform fraction in [0, 1). `fc.double` is unsuitable, because nearly all of its values are
 * close to 0.
 */
export const share: fc.Arbitrary<number> = fc.nat({ max: 999 }).map((part) => part / 1000)
