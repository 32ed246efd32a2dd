/** As in etcdctl, a command may be shortened as long as no other begins the same. */

/** All commands of etcdctl 3.7, so that an abbreviation means here what it means there. */
export const ETCDCTL_COMMANDS: readonly string[] = [
  'alarm auth check compaction completion defrag del downgrade elect endpoint get help lease lock',
  'make-mirror member move-leader options put role snapshot txn user version watch',
].flatMap((names) => names.split(' '))

/** The one name that begins with the word. Otherwise the word itself. */
export function expand(word: string, names: readonly string[]): string {
  const [only, ...others] = names.filter((name) => name.startsWith(word))
  return word !== '' && only !== undefined && others.length === 0 ? only : word
}
