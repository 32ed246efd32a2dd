import { describe, expect, test } from 'vitest'
import { buildMutant, mutations } from '../src/mutant.ts'
import { simulateMutant } from '../src/simulate-mutant.ts'

const all = await mutations()

describe('mutations', () => {
  test('the simulation detects a deliberately introduced bug', async () => {
    const mutation = all.find(({ name }) => name.startsWith('T4.4'))
    if (mutation === undefined) throw new Error('mutation T4.4 is missing')
    await using mutant = await buildMutant(mutation)
    const { found } = await simulateMutant(mutation, mutant, { seeds: 20, workers: 1 })
    expect(found).not.toBeNull()
  })
})
