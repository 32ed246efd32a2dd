/** Replaces `classic-level` in the simulator's bundles, which cannot load its native code. */
export function ClassicLevel(): never {
  throw new Error('a simulation must not open a real database')
}
