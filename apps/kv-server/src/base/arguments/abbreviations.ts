/** As in etcdctl, a command can be abbreviated to any unambiguous prefix. */

/** All etcdctl 3.7 commands, so that abbreviations resolve as they do in etcdctl. */
export const ETCDCTL_COMMANDS: readonly string[] = [
  'alarm auth check compaction completion defrag del downgrade elect endpoint get help lease lock',
  'make-mirror member move-leader options put role snapshot txn user version watch',
].flatMap((names) => names.split(' '))

/** Expands an unambiguous prefix to the full name. Returns any other word unchanged. */
export function expand(word: string, names: readonly string[]): string {
  const [only, ...others] = names.filter((name) => name.startsWith(word))
  return word !== '' && only !== undefined && others.length === 0 ? only : word
}
