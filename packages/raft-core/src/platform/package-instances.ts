/**
 * Makes `instanceof` work across the instances of a package. A program can load a package more than
 * once, through different libraries, bundles or module formats.
 *
 * Objects are branded with a global symbol, so `name` must never change. A subclass inherits the
 * brand, but matches only its own instances unless it also calls this function.
 */
export function brandClass(type: { readonly prototype: object }, name: string): void {
  const mark = Symbol.for(`@coracle/${name}`)
  Object.defineProperty(type.prototype, mark, { value: true })
  Object.defineProperty(type, Symbol.hasInstance, {
    value(this: object, value: unknown): boolean {
      if (this !== type) return Function.prototype[Symbol.hasInstance].call(this, value)
      return typeof value === 'object' && value !== null && mark in value
    },
  })
}
