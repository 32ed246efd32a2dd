import ts from 'typescript'

/**
 * Matches declaration files in this workspace. Used to skip members inherited from external types,
 * such as `Error.stack`.
 */
const OURS = /\/packages\/[^/]+\/dist\//

/**
 * Lists the exports of an entry point, such as `startNode`, and the members of each exported type, such
 * as `RaftNode.propose`. Inherited members are included, and anything marked `@internal` is not.
 */
export function namesOf(program, file) {
  const checker = program.getTypeChecker()
  const module = checker.getSymbolAtLocation(program.getSourceFile(file))
  const isInternal = (symbol) =>
    symbol.getJsDocTags(checker).some(({ name }) => name === 'internal')
  return checker.getExportsOfModule(module).flatMap((exported) => {
    const isAlias = (exported.flags & ts.SymbolFlags.Alias) !== 0
    const symbol = isAlias ? checker.getAliasedSymbol(exported) : exported
    if (isInternal(symbol)) return []
    const members = checker
      .getPropertiesOfType(checker.getDeclaredTypeOfSymbol(symbol))
      .filter(({ declarations = [] }) => declarations.some((each) => isOurs(each)))
      .filter((member) => !isInternal(member) && !member.name.startsWith('#'))
      // Strip the numeric suffix that TypeScript adds to symbol keys such as `[Symbol.dispose]`,
      // because the suffix varies between runs.
      .map(({ name }) => name.replace(/^__@(\w+)@\d+$/, '[Symbol.$1]'))
    if (symbol.members?.has(ts.InternalSymbolName.Constructor)) members.push('constructor')
    return [exported.name, ...members.map((member) => `${exported.name}.${member}`)]
  })
}

function isOurs(declaration) {
  return OURS.test(declaration.getSourceFile().fileName)
}
