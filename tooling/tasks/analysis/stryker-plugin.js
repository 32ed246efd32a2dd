/**
 * A Stryker checker that rejects the mutants outside the sample. Stryker itself selects only by source
 * range, and the range of one mutant can contain many others.
 */
import { relative, sep } from 'node:path'
import { mutantKey } from './mutants.js'
import { registerMutators } from './stryker-mutators.js'

// Stryker loads its plugins before it generates the mutants.
await registerMutators()

function factory({ sample }) {
  const check = (mutant) => {
    const keys = sample[relative('.', mutant.fileName).replaceAll(sep, '/')]
    return keys.includes(mutantKey(mutant))
      ? { status: 'passed' }
      : { status: 'compileError', reason: 'not in the sample' }
  }
  return {
    init: async () => {},
    check: async (mutants) => Object.fromEntries(mutants.map((each) => [each.id, check(each)])),
  }
}
factory.inject = ['options']

export const strykerPlugins = [{ kind: 'Checker', name: 'sample', factory }]
export const strykerValidationSchema = { properties: { sample: { type: 'object' } } }
