type KeysOf<Options> = Options extends unknown ? keyof Options & string : never

/** Fails to compile unless the literal type `Name` includes every option. The error names the missing ones. */
type Complete<Options, Name> = [KeysOf<Options>] extends [string extends Name ? never : Name]
  ? unknown
  : { readonly missing: Exclude<KeysOf<Options>, Name> }

/**
 * Copies all own properties of a caller's options, and also the inherited properties that have one
 * of the given names. A spread would silently drop a getter of a class.
 */
export function copyOptions<Options extends object, const Name extends string>(
  options: Options,
  names: readonly Name[] & Complete<Options, Name>,
): Options {
  const copy = { ...options }
  for (const name of names)
    if (!Object.hasOwn(copy, name) && name in Object(options))
      Reflect.set(copy, name, Reflect.get(options, name))
  return copy
}
