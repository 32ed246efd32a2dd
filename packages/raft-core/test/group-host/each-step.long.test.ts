/** Fails each I/O call of the procedures that involve several hosts, and then restarts all of them. */
import { failEachStep, FAULTS } from '@coracle/tooling-vitest/fail-each-step'
import { describe, expect, test } from 'vitest'
import { until } from '../shared-transport/network.ts'
import { testEachStep } from './each-step.ts'
import { Trial } from './trial.ts'

const LABEL = { allowRollback: 'first' }

describe.each(FAULTS)('after any %s', (fault) => {
  test('a start with the same label rebuilds the group with its data and members', () =>
    failEachStep(fault, async (steps) => {
      await using trial = await Trial.startWithRoom(steps, 'ab')
      const before = await trial.identity()
      await trial.hosts.stop('ab')
      await trial.run(() => trial.restart(LABEL), trial.isReady)
      await trial.restart(LABEL)
      await until(trial.isReady)
      expect(await trial.identity()).not.toBe(before)
      expect(await trial.hosts.voters('a', 'room')).toMatch(/^a,b~\d$/)
      expect(await trial.hosts.read('b', 'room')).toEqual(['first'])
    }))

  test('a deletion has no effect, or removes all data by itself', () =>
    failEachStep(fault, async (steps) => {
      await using trial = await Trial.startWithRoom(steps, 'ab')
      const { hosts } = trial
      const isDone = await trial.run(() => hosts.at('a').delete('room'))
      await trial.restart()
      if (isDone || hosts.at('a').list().length === 0)
        await until(() => hosts.storing('room') === '')
      else expect(await hosts.read('b', 'room')).toEqual(['first'])
    }))

  test('a creation can be repeated', () =>
    failEachStep(fault, async (steps) => {
      await using trial = new Trial(steps, 'ab')
      const create = () =>
        trial.restart().then(() => trial.hosts.at('a').create('room', ['a', 'b']))
      await trial.run(create)
      await create()
      await trial.hosts.write('a', 'room', 'first')
      expect(await trial.hosts.read('b', 'room')).toEqual(['first'])
    }))
})

test('after any crash, a start with the same label replaces a single old copy', () =>
  failEachStep('crash', async (steps) => {
    await using trial = await Trial.startWithRoom(steps, 'abc')
    const { hosts } = trial
    const copy = hosts.directory('c').copy()
    await hosts.write('c', 'room', 'second')
    await hosts.stop('abc')
    hosts.directories.set('c', copy)
    await trial.run(() => trial.restart(LABEL, 'c'), trial.isReady)
    await trial.restart(LABEL, 'c')
    await until(trial.isReady)
    expect(await hosts.voters('a', 'room')).toMatch(/^a,b,c~\d$/)
    expect(await hosts.read('c', 'room')).toEqual(['first', 'second'])
  }))

describe('on a single host, after any error', () => {
  testEachStep('error')
})
