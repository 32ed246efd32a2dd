/**
 * Makes `instanceof` work across duplicate copies of a class, which occur when a package is loaded
 * through several dependencies, bundles or module formats.
 *
 * Instances are branded with a global symbol, so `name` must never change. Subclasses inherit the
 * brand, but keep the default `instanceof` behaviour unless they also call this function.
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
