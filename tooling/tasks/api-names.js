import ts from 'typescript'

/** Packages are compiled from here; what they take over from the language is no promise of theirs. */
const OURS = /\/packages\/[^/]+\/dist\//

/**
 * What an entry point exports, with the members of each type, inherited ones included: `startNode`,
 * `RaftNode.propose`. What is `@internal` is left out.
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
      // The compiler's name for `[Symbol.dispose]` ends with a number that differs between runs.
      .map(({ name }) => name.replace(/^__@(\w+)@\d+$/, '[Symbol.$1]'))
    if (symbol.members?.has(ts.InternalSymbolName.Constructor)) members.push('constructor')
    return [exported.name, ...members.map((member) => `${exported.name}.${member}`)]
  })
}

function isOurs(declaration) {
  return OURS.test(declaration.getSourceFile().fileName)
}
