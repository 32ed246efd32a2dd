/**
 * Finds code that can fail if a program loads two copies of a library: tests of a class's identity,
 * and module state. See apps/docs/design/tooling.md#package-instances.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import ts from 'typescript'

const BRAND = /brandClass\(this|Symbol\.hasInstance/
const STATELESS = /^(Text(En|De)coder|RegExp|\w*Error)$/

/**
 * @param {string} directory Contains the libraries.
 * @param {string[]} names The directory names of the libraries.
 * @param {(name: string) => string[]} exemptionsOf Lists a library's harmless classes and variables.
 * @returns {string[]} A description of each violation.
 */
export function findCopyHazards(directory, names, exemptionsOf) {
  const libraries = names.map((name) => ({ name, ...inspect(join(directory, name, 'src')) }))
  const anyBranded = libraries.flatMap(({ branded }) => branded)
  const anyUnbranded = libraries.flatMap(({ unbranded }) => unbranded)
  const neverBranded = anyUnbranded.filter((each) => !anyBranded.includes(each))
  return libraries.flatMap(({ name, unbranded, tested, state }) => {
    const classes = [...tested].filter(
      (each) => unbranded.includes(each) || neverBranded.includes(each),
    )
    const exempt = exemptionsOf(name)
    const isNew = (each) => !exempt.includes(each)
    return [
      ...classes.filter(isNew).map((each) => `tests the identity of ${each}: use brandClass`),
      ...state
        .filter(isNew)
        .map((each) => `has the module state ${each}, which copies do not share`),
      ...exempt
        .filter((each) => !classes.includes(each) && !state.includes(each))
        .map((each) => `no longer needs an exemption for ${each}`),
    ].map((problem) => `${name} ${problem} (see tooling/tasks/copy-exemptions.js)`)
  })
}

function inspect(directory) {
  /** @type {{ branded: string[], unbranded: string[], tested: Set<string>, state: string[] }} */
  const found = { branded: [], unbranded: [], tested: new Set(), state: [] }
  const visit = (node) => {
    if (ts.isClassLike(node))
      found[BRAND.test(node.getText()) ? 'branded' : 'unbranded'].push(node.name?.text)
    if (ts.isBinaryExpression(node)) found.tested.add(testedClass(node))
    if (isModuleState(node)) found.state.push(node.name.getText())
    ts.forEachChild(node, visit)
  }
  for (const file of readdirSync(directory, { recursive: true, encoding: 'utf8' })) {
    if (!file.endsWith('.ts')) continue
    const text = readFileSync(join(directory, file), 'utf8')
    visit(ts.createSourceFile(file, text, ts.ScriptTarget.Latest, true))
  }
  return found
}

/** Returns the class that `x instanceof Class` or `#field in x` tests, or null. */
function testedClass({ left, operatorToken, right }) {
  if (ts.isPrivateIdentifier(left)) return ts.findAncestor(left, ts.isClassLike).name?.text
  if (operatorToken.kind !== ts.SyntaxKind.InstanceOfKeyword) return null
  return right.getText().split('.').at(-1)
}

function isModuleState(node) {
  if (!ts.isVariableDeclaration(node) && !ts.isPropertyDeclaration(node)) return false
  const modifiers = ts.getCombinedModifierFlags(node)
  const isTopLevel = ts.isVariableDeclaration(node) && ts.isSourceFile(node.parent.parent.parent)
  if (!isTopLevel && !(modifiers & ts.ModifierFlags.Static)) return false
  if (!(node.parent.flags & ts.NodeFlags.Const) && !(modifiers & ts.ModifierFlags.Readonly))
    return true
  const value = node.initializer?.getText() ?? ''
  if (/^(Symbol\(|new Weak)/.test(value)) return true
  // By convention, a name in capitals is never modified.
  if (/^[A-Z\d_]+$/.test(node.name.getText())) return false
  const [, type] = /^new ([\w.]+)/.exec(value) ?? []
  return type === undefined ? ['[]', '{}'].includes(value) : !STATELESS.test(type)
}
