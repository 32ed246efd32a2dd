import { describe, expect, test } from 'vitest'
import { changeOptions, type NodeOptions, resolveOptions } from '../src/options.ts'
import { Raft } from '../src/protocol/raft.ts'
import { Disk } from './support/disk.ts'
import { voters } from './support/messages.ts'

const defaults = resolveOptions({})

describe('options', () => {
  test('initialElectionTickAdvance is optional when constructing Raft directly', () => {
    const { initialElectionTickAdvance: _, ...options } = defaults
    const start = { stored: new Disk().load(), bootstrap: voters('a', 'b'), appliedIndex: 0 }
    const raft = new Raft({ id: 'a', options, random: () => 0, ...start })
    raft.effects()
    raft.appendDone()
    raft.tick()
    expect(raft.role).toBe('follower')
    for (let tick = 1; tick < options.electionTicks; tick++) raft.tick()
    expect(raft.role).toBe('pre-candidate')
  })

  test.each<[Partial<Record<keyof NodeOptions, unknown>>, RegExp]>([
    [{ electionTicks: 0 }, /^electionTicks/],
    [{ electionTicks: 1.5 }, /^electionTicks/],
    [{ keepEntries: -1 }, /^keepEntries/],
    [{ maxPendingReads: Number.NaN }, /^maxPendingReads/],
    [{ maxPendingMessages: '7' }, /^maxPendingMessages/],
    [{ heartbeatTicks: 10 }, /^heartbeatTicks/],
    [{ preVote: 1 }, /^preVote/],
    [{ reads: 'stale' }, /^reads/],
    [{ reads: true }, /^reads/],
    [{ maxClockDrift: 1 }, /^maxClockDrift/],
    [{ maxClockDrift: -0.1 }, /^maxClockDrift/],
    [{ maxClockDrift: Number.NaN }, /^maxClockDrift/],
    [{ reads: 'lease', checkQuorum: false }, /needs preVote and checkQuorum/],
    [{ reads: 'lease', preVote: false }, /needs preVote and checkQuorum/],
    [{ initialElectionTickAdvance: 10 }, /^initialElectionTickAdvance/],
    [{ initialElectionTickAdvance: 3, preVote: false }, /^initialElectionTickAdvance/],
  ])('rejects %j and names the invalid option', (options, message) => {
    expect(() => resolveOptions(options as Partial<NodeOptions>)).toThrow(RangeError)
    expect(() => resolveOptions(options as Partial<NodeOptions>)).toThrow(message)
  })

  test('missing and undefined options have their defaults', () => {
    expect(resolveOptions({ tickMs: undefined } as never)).toEqual(defaults)
  })

  test('changing one option does not affect other options', () => {
    const current = resolveOptions({ electionTicks: 30, keepEntries: 0 })
    const next = changeOptions(current, { heartbeatTicks: 3, tickMs: undefined } as never)
    expect(next).toEqual({ ...current, heartbeatTicks: 3 })
    expect(current.heartbeatTicks).toBe(1)
  })

  test.each<[Record<string, unknown>, RegExp]>([
    [{ heartbeatTicks: 30 }, /heartbeatTicks/],
    [{ electionTicks: 0 }, /electionTicks/],
    [{ preVote: false }, /preVote cannot change/],
    [{ checkQuorum: false }, /checkQuorum cannot change/],
    [{ reads: 'lease' }, /reads cannot change/],
  ])('rejects the runtime option change %j', (changes, message) => {
    expect(() => changeOptions(defaults, changes)).toThrow(RangeError)
    expect(() => changeOptions(defaults, changes)).toThrow(message)
  })

  test('lease timing options cannot change while leases are enabled', () => {
    const leases = resolveOptions({ reads: 'lease' })
    for (const changes of [{ electionTicks: 9 }, { tickMs: 50 }, { maxClockDrift: 0 }])
      expect(() => changeOptions(leases, changes)).toThrow(/cannot change/)
    expect(changeOptions(leases, { electionTicks: 10, heartbeatTicks: 2 }).heartbeatTicks).toBe(2)
  })
})
