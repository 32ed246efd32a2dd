/** Finds the option objects in the built type declarations of the libraries. */
import { join } from 'node:path'
import ts from 'typescript'
import { libraries, publicExports } from '../libraries.js'
import { root } from './example-projects.ts'

export interface OptionObject {
  /** For example, `embedded startEmbedded().connect options.user`. */
  readonly title: string
  readonly module: string
  /** An exported function, and optionally a method of its result. */
  readonly calls: readonly string[]
  /** The position of the argument, followed by property names. */
  readonly path: readonly string[]
  readonly names: readonly string[]
  /** The optional properties whose type does not accept `undefined`. */
  readonly strictNames: readonly string[]
}

/** The other entry points contain building blocks for adapters. */
const ENTRY_POINTS = ['.', './groups']
/** The compiler calls a destructured parameter `__0`. */
const OPTIONS_PARAMETER = /options$|^(?:parts|changes|how|waiting|tls|__\d)$/i
const MAX_DEPTH = 4

const entries = libraries(root).flatMap((library) =>
  publicExports(library.manifest)
    .filter(([path]) => ENTRY_POINTS.includes(path))
    .map(([path, { types }]) => ({
      module: library.manifest.name.replace('@coracle/', '') + path.slice(1),
      file: join(root, library.folder, types),
    })),
)
const program = ts.createProgram(
  entries.map(({ file }) => file),
  {
    strict: true,
    exactOptionalPropertyTypes: true,
    module: ts.ModuleKind.NodeNext,
    types: ['node'],
    typeRoots: [join(root, 'node_modules/@types')],
  },
)
const checker = program.getTypeChecker()

export function listOptionObjects(): OptionObject[] {
  const found = entries.flatMap(({ module, file }) =>
    checker
      .getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(file)!)!)
      .map((symbol) => [symbol.name, resolveAlias(symbol)] as const)
      .filter(([, symbol]) => isPublic(symbol))
      .flatMap(([name, symbol]) => [...inFunction(symbol, module, [name])]),
  )
  // Of several overloads, the last is the general one.
  return [...new Map(found.map((each) => [each.title, each])).values()]
}

function* inFunction(symbol: ts.Symbol, module: string, calls: string[]): Generator<OptionObject> {
  for (const signature of checker.getTypeOfSymbol(symbol).getCallSignatures()) {
    for (const [at, parameter] of signature.parameters.entries()) {
      if (!OPTIONS_PARAMETER.test(parameter.name)) continue
      const title = `${module} ${calls.join('().')} ${parameter.name}`
      yield* inType(checker.getTypeOfSymbol(parameter), { title, module, calls, path: [`${at}`] })
    }
    if (calls.length > 1) continue
    const result = checker.getAwaitedType(signature.getReturnType())
    for (const method of result?.getProperties().filter(isPublic) ?? [])
      yield* inFunction(method, module, [...calls, method.name])
  }
}

function* inType(
  type: ts.Type,
  place: Omit<OptionObject, 'names' | 'strictNames'>,
): Generator<OptionObject> {
  const { title, path } = place
  if (path.length > MAX_DEPTH) return
  if (type.isUnion()) {
    for (const member of type.types) yield* inType(member, place)
    return
  }
  const own = type.getProperties().filter(isPublic)
  // A nested object with methods is a component, such as a storage.
  if (own.length === 0 || (path.length > 1 && own.some(isMethod))) return
  // If every property of an argument is required, a typo causes an error.
  if (path.length === 1 && !own.some(isOptional)) return
  const names = type.getProperties().map(({ name }) => name)
  const strictNames = own
    .filter((each) => isOptional(each) && !acceptsUndefined(each))
    .map(({ name }) => name)
  yield { ...place, names, strictNames }
  for (const each of own)
    yield* inType(checker.getTypeOfSymbol(each), {
      ...place,
      title: `${title}.${each.name}`,
      path: [...path, each.name],
    })
}

function resolveAlias(symbol: ts.Symbol): ts.Symbol {
  return symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol
}

function isPublic(symbol: ts.Symbol): boolean {
  const file = symbol.declarations?.[0]?.getSourceFile().fileName
  if (file === undefined || file.includes('node_modules')) return false
  return symbol.declarations!.some(
    (each) =>
      !ts.getJSDocTags(each).some(({ tagName }) => /^(?:internal|deprecated)$/.test(tagName.text)),
  )
}

function isMethod({ declarations }: ts.Symbol): boolean {
  return declarations?.some(ts.isMethodSignature) ?? false
}

function isOptional({ flags }: ts.Symbol): boolean {
  return (flags & ts.SymbolFlags.Optional) !== 0
}

/** The compiler represents a missing property by another type than `undefined`. */
function acceptsUndefined(property: ts.Symbol): boolean {
  const type = checker.getTypeOfSymbol(property)
  return type.isUnion() && type.types.includes(checker.getUndefinedType())
}
