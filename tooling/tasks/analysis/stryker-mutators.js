/** Mutators that Stryker lacks. It removes only entire blocks, and never changes an `await`. */
import { resolveTool } from './tools.js'

/** Each receives a Babel path, and yields the replacements for its node. */
export const MUTATORS = [
  {
    name: 'StatementRemoval',
    *mutate({ node, parent }) {
      if (node.type !== 'ExpressionStatement' || node.expression.callee?.type === 'Super') return
      // Stryker's own mutants already empty each block and falsify each condition.
      if (parent.type === 'BlockStatement' && parent.body.length === 1) return
      if (parent.type !== 'IfStatement') yield { type: 'EmptyStatement' }
    },
  },
  {
    name: 'AwaitRemoval',
    *mutate({ node, parent }) {
      // If the result is used, the compiler rejects the mutant.
      if (node.type === 'AwaitExpression' && parent.type === 'ExpressionStatement')
        yield structuredClone(node.argument)
    },
  },
]

/** Stryker has no plugin API for mutators, so this extends its internal list in the current process. */
export async function registerMutators() {
  const list = new URL('mutators/mutate.js', resolveTool('@stryker-mutator/instrumenter'))
  const { allMutators } = await import(list.href)
  allMutators.push(...MUTATORS)
}
