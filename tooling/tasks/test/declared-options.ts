/** Finds the option objects in the built type declarations of the libraries. */
import { join } from 'node:path'
import ts from 'typescript'
import { libraries, publicExports } from '../libraries.js'
import { root } from './example-projects.ts'

export interface OptionObject {
  /** For example, `embedded startEmbedded().connect options.user`. */
  readonly title: string
  readonly module: string
  /** An exported function, followed by the properties and methods that lead from its result to the call. */
  readonly calls: readonly string[]
  /** The position of the argument, followed by property names. */
  readonly path: readonly string[]
  /** For each step of `path`, an array, or an object with its required strings and numbers. */
  readonly samples: readonly object[]
  readonly names: readonly string[]
  /** The optional properties whose type does not accept `undefined`. */
  readonly strictNames: readonly string[]
}

/** The other entry points contain building blocks for adapters. */
const ENTRY_POINTS = ['.', './groups', './conformance']
/** The compiler calls a destructured parameter `__0`. */
const OPTIONS_PARAMETER =
  /options$|^(?:parts|given|machine|changes|how|waiting|tls|suite|conformance|__\d)$/i
const MAX_DEPTH = 4
const MAX_CALLS = 3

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
      .flatMap(([name, symbol]) => [...inMember(symbol, module, [name])]),
  )
  // Of several overloads, the last is the general one. The members of a union have different samples.
  return [
    ...new Map(found.map((each) => [each.title + JSON.stringify(each.samples), each])).values(),
  ]
}

function* inMember(symbol: ts.Symbol, module: string, calls: string[]): Generator<OptionObject> {
  const type = checker.getNonNullableType(checker.getTypeOfSymbol(symbol))
  const signatures = type.getCallSignatures()
  for (const signature of signatures)
    for (const [at, parameter] of signature.parameters.entries()) {
      const title = `${module} ${calls.join('.')} ${parameter.name}`
      const place = { title, module, calls, path: [`${at}`], samples: [] }
      const isOptions = OPTIONS_PARAMETER.test(parameter.name)
      yield* inType(checker.getTypeOfSymbol(parameter), place, isOptions)
    }
  if (calls.length === MAX_CALLS) return
  const results = signatures.map((each) => checker.getAwaitedType(each.getReturnType())!)
  for (const owner of signatures.length > 0 || calls.length === 1 ? results : [type])
    for (const member of checker.getNonNullableType(owner).getProperties().filter(isPublic))
      yield* inMember(member, module, [...calls, member.name])
}

function* inType(
  type: ts.Type,
  place: Omit<OptionObject, 'names' | 'strictNames'>,
  isOptions = false,
): Generator<OptionObject> {
  const { title, path } = place
  if (path.length > MAX_DEPTH) return
  if (type.isUnion()) {
    for (const member of type.types) yield* inType(member, place, isOptions)
    return
  }
  if (checker.isArrayType(type)) {
    const [item] = checker.getTypeArguments(type as ts.TypeReference)
    return yield* inType(item!, {
      ...place,
      title: `${title}[]`,
      path: [...path, '0'],
      samples: [...place.samples, []],
    })
  }
  const own = type.getProperties().filter(isPublic)
  // Another object with methods is a component, such as a storage.
  if (own.length === 0 || (!isOptions && own.some(isMethod))) return
  const names = type.getProperties().map(({ name }) => name)
  const strictNames = own
    .filter((each) => isOptional(each) && !acceptsUndefined(each))
    .map(({ name }) => name)
  // The test supplies the options of a function, which need components.
  const samples = [...place.samples, isOptions ? {} : sampleOf(own)]
  yield { ...place, samples, names, strictNames }
  for (const each of own)
    yield* inType(checker.getTypeOfSymbol(each), {
      ...place,
      title: `${title}.${each.name}`,
      path: [...path, each.name],
      samples,
    })
}

function sampleOf(properties: readonly ts.Symbol[]): object {
  const entries = properties
    .filter((each) => !isOptional(each))
    .map((each) => {
      const type = checker.getTypeOfSymbol(each)
      const [first] = type.isUnion() ? type.types : [type]
      if (first!.isStringLiteral()) return [each.name, first.value]
      const isNumber = checker.isTypeAssignableTo(checker.getNumberType(), type)
      return [each.name, isNumber ? 100 : 'a']
    })
  return Object.fromEntries(entries)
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
