/**
 * Makes `instanceof` hold for the instances of every copy of a class. One program can load a package
 * several times: inside two libraries, in two bundles, or in two module formats.
 *
 * All copies mark their instances with the same global symbol, so `name` must never change. A subclass
 * inherits the mark, but recognizes only its own instances unless it calls this function too.
 *
 * @internal
 */
export function recognizeCopies(type: { readonly prototype: object }, name: string): void {
  const mark = Symbol.for(`@coracle/${name}`)
  Object.defineProperty(type.prototype, mark, { value: true })
  Object.defineProperty(type, Symbol.hasInstance, {
    value(this: object, value: unknown): boolean {
      if (this !== type) return Function.prototype[Symbol.hasInstance].call(this, value)
      return typeof value === 'object' && value !== null && mark in value
    },
  })
}
