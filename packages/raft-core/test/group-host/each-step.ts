/** Fails each I/O call of the procedures of a host, and then restarts the host. */
import { failEachStep, type Fault } from '@coracle/tooling-vitest/fail-each-step'
import { expect, test } from 'vitest'
import { collect } from '../../src/conformance/check.ts'
import { until } from '../shared-transport/network.ts'
import { streamOf } from '../support/backups.ts'
import { text } from '../support/messages.ts'
import { Trial } from './trial.ts'

const LABEL = { allowRollback: 'first' }
const firstCommands = async () => [text('bump')]

export function testEachStep(fault: Fault): void {
  test('the first start and a creation can be repeated', () =>
    failEachStep(fault, async (steps) => {
      await using trial = new Trial(steps, 'a')
      const create = () => trial.restart().then(() => trial.hosts.at('a').create('room', ['a']))
      await trial.run(create)
      await create()
      await trial.hosts.write('a', 'room', 'first')
      expect(await trial.hosts.read('a', 'room')).toEqual(['first'])
    }))

  test('a start with the same label rebuilds the group', () =>
    failEachStep(fault, async (steps) => {
      await using trial = await Trial.startWithRoom(steps, 'a')
      const before = await trial.identity()
      await trial.run(() => trial.restart(LABEL), trial.isReady)
      await trial.restart(LABEL)
      await until(trial.isReady)
      expect(await trial.identity()).not.toBe(before)
      expect(await trial.hosts.read('a', 'room')).toEqual(['first'])
    }))

  test("a deletion leaves none of the state machine's files", () =>
    failEachStep(fault, async (steps) => {
      const files = new Set(['room'])
      const deleteState = async (name: string) => void files.delete(name)
      const options = steps.intercept({ deleteState }, ['deleteState'])
      await using trial = await Trial.startWithRoom(steps, 'a', options)
      const { hosts } = trial
      await trial.run(() => hosts.at('a').delete('room'))
      await trial.restart(options)
      await until(() => hosts.directory('a').stored.length === hosts.at('a').list().length)
      expect([...files]).toEqual(hosts.at('a').list())
    }))

  test('a restore is complete, or is deleted and can be repeated', () =>
    failEachStep(fault, async (steps) => {
      await using trial = await Trial.startWithRoom(steps, 'a')
      const { hosts } = trial
      const backup = await collect(hosts.at('a').backup('room'))
      const restore = () => hosts.at('a').restore('copy', streamOf(backup), { firstCommands })
      const isDone = await trial.run(restore)
      await trial.restart()
      expect(hosts.at('a').status().groups).toBe(hosts.at('a').list().length)
      if (!isDone && (await hosts.at('a').get('copy')) === undefined) {
        expect(hosts.at('a').list()).toEqual(['room'])
        await until(() => hosts.storing('copy') === '')
        await restore()
      }
      expect(await hosts.read('a', 'copy')).toEqual(['first', 'bump'])
    }))

  test('a recovery has no effect, or both a new identity and its first commands', () =>
    failEachStep(fault, async (steps) => {
      await using trial = await Trial.startWithRoom(steps, 'a')
      const before = await trial.identity()
      const isDone = await trial.run(() => trial.hosts.at('a').recover('room', { firstCommands }))
      await trial.restart()
      const state = await trial.hosts.read('a', 'room')
      const isRecovered = (await trial.identity()) !== before
      expect(state).toEqual(isRecovered ? ['first', 'bump'] : ['first'])
      expect(isRecovered || !isDone).toBe(true)
    }))
}
