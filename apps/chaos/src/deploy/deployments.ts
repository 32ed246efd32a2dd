/**
 * Deployment procedures and operator mistakes described in the manual. Each scenario ends with
 * three healthy members.
 */
import { cp, lstat, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { Violation } from '../report.ts'
import { finishes, until } from '../until.ts'
import type { Fleet, Machine } from './fleet.ts'

/** A deployment scenario. `chosen` is an arbitrary machine to operate on. */
type Deployment = (fleet: Fleet, chosen: Machine) => Promise<void>

export const DEPLOYMENTS: Readonly<Record<string, Deployment>> = {
  'rolling restart': underLoad((fleet) => restartEach(fleet, fleet.machines)),

  reload: underLoad(async (fleet, chosen) => {
    const old = { ...chosen }
    fleet.launch(chosen)
    // Let the old and new processes overlap briefly, as they would under a process manager.
    await setTimeout(1_000)
    await fleet.stopAll([old], 'SIGINT')
    await fleet.awaitReady(chosen)
  }),

  'replace, stopping first': underLoad(async (fleet, chosen) => {
    fleet.founders = []
    await fleet.retire(chosen)
    await fleet.start(...(await fleet.addMachines(1)))
  }),

  'replace, starting first': underLoad(async (fleet, chosen) => {
    fleet.founders = []
    await fleet.start(...(await fleet.addMachines(1)))
    await fleet.retire(chosen)
  }),

  'scale with learners': underLoad(async (fleet, chosen) => {
    const added = await fleet.addMachines(2)
    await fleet.start(...added)
    await restartEach(fleet, [chosen])
    for (const machine of added) await fleet.retire(machine)
  }),

  'scale to five voters and back': underLoad(async (fleet) => {
    const first = fleet.machines.slice()
    const added = await fleet.addMachines(2)
    fleet.nameFounders()
    await fleet.start(...added)
    await restartEach(fleet, first)
    await fleet.awaitTolerance(2)
    for (const machine of added) await fleet.retire(machine)
    fleet.nameFounders()
    await restartEach(fleet, first)
  }),

  async 'move all'(fleet) {
    await fleet.stopAll(fleet.machines)
    for (const machine of fleet.machines) machine.address = await fleet.drawAddress()
    fleet.nameFounders()
    await fleet.start(...fleet.machines)
  },

  'start a copy': underLoad(async (fleet, chosen) => {
    const copy = await fleet.createMachine()
    await fleet.stopAll([chosen])
    const filter = async (path: string): Promise<boolean> => !(await lstat(path)).isSocket()
    await cp(chosen.data, copy.data, { recursive: true, filter })
    await fleet.start(chosen)
    await expectRefusal(fleet, copy, 'so this directory is a copy')
  }),

  'add one that ran alone': underLoad(async (fleet) => {
    const machine = await fleet.createMachine()
    fleet.launch(machine, { isAlone: true })
    await fleet.awaitReady(machine)
    await fleet.stopAll([machine])
    await expectRefusal(fleet, machine, 'belongs to another cluster')
    // The members report a warning until the machine rejoins with an empty data directory.
    await rm(machine.data, { recursive: true })
    await fleet.start(machine)
    await fleet.stopAll([machine])
  }),

  async 'back up and restore'(fleet, chosen) {
    const file = join(fleet.folder, 'tickets.backup')
    const backup = await until('there is a backup', async () => {
      const response = await fleet.administer(chosen, '/backup')
      return response.ok && new Uint8Array(await response.arrayBuffer())
    })
    await writeFile(file, backup)
    await fleet.stopAll(fleet.machines, 'SIGKILL')
    for (const { data } of fleet.machines) await rm(data, { recursive: true })
    await fleet.run('restore.mjs', chosen, file)
    fleet.nameFounders()
    await fleet.start(...fleet.machines)
  },

  async 'lose the majority'(fleet, chosen) {
    // A successful backup proves that this member has every acknowledged write.
    await until(
      'the survivor is up to date',
      async () => (await fleet.administer(chosen, '/backup')).ok,
    )
    await fleet.stopAll(fleet.machines, 'SIGKILL')
    for (const { data } of fleet.machines)
      if (data !== chosen.data) await rm(data, { recursive: true })
    await fleet.run('recover.mjs', chosen, '--discard-other-members')
    await fleet.start(...fleet.machines)
  },
}

export async function found(fleet: Fleet): Promise<void> {
  await fleet.addMachines(3)
  fleet.nameFounders()
  await fleet.start(...fleet.machines)
  await fleet.takeTicket()
}

/**
 * Runs a scenario, then checks that the counter is correct and that the cluster can tolerate one
 * failure.
 */
export async function deploy(fleet: Fleet, name: string, chosen: Machine): Promise<void> {
  const deployment = DEPLOYMENTS[name]
  if (deployment === undefined) throw new RangeError(`there is no deployment ${name}`)
  await deployment(fleet, chosen)
  await fleet.awaitTolerance(1)
  await fleet.takeTicket()
}

function underLoad(deployment: Deployment): Deployment {
  return async (fleet, chosen) => {
    const over = new AbortController()
    const load = async (): Promise<void> => {
      while (!over.signal.aborted) await Promise.all([fleet.takeTicket(), setTimeout(100)])
    }
    await Promise.all([load(), deployment(fleet, chosen).finally(() => over.abort())])
  }
}

async function restartEach(fleet: Fleet, machines: readonly Machine[]): Promise<void> {
  for (const machine of machines) {
    await fleet.stopAll([machine])
    await fleet.start(machine)
  }
}

async function expectRefusal(fleet: Fleet, machine: Machine, reason: string): Promise<void> {
  const printed = await finishes('a process that must be refused', fleet.launch(machine).ended)
  if (!printed.includes(reason)) throw new Violation('mistakes are refused', printed)
}
