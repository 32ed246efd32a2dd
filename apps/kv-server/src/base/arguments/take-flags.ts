/** Separates a command's own flags, which all take a value, from the member flags among them. */
export function takeFlags<Name extends string>(
  args: readonly string[],
  names: readonly Name[],
): { readonly taken: Partial<Record<Name, string>>; readonly rest: readonly string[] } {
  const withValue = new RegExp(`^(--(?:${names.join('|')}))=(.*)$`, 's')
  const rest = args.flatMap((arg) => withValue.exec(arg)?.slice(1) ?? [arg])
  const taken: Partial<Record<Name, string>> = {}
  for (const name of names) {
    const at = rest.indexOf(`--${name}`)
    const value = at < 0 ? undefined : rest.splice(at, 2)[1]
    if (value !== undefined) taken[name] = value
  }
  return { taken, rest }
}
