import { fileURLToPath } from 'node:url'
import { freeAddresses } from '@coracle/tooling-test-support'
import type { System } from './cluster.ts'
import { SYSTEM_NAMES, type SystemId } from './settings.ts'

const MEMBER = fileURLToPath(new URL('groups-member.js', import.meta.url))

export interface Subject extends System {
  readonly id: SystemId
}

/** Returns the command lines and addresses of the systems, by the name of their column. */
export async function subjects(
  ids: readonly SystemId[],
  groups: number,
  goProgram: string,
): Promise<Record<string, Subject>> {
  const commands = {
    coracle: { program: process.execPath, args: [MEMBER, 'host'] },
    unloading: { program: process.execPath, args: ['--expose-gc', MEMBER, 'unloading'] },
    separate: { program: process.execPath, args: [MEMBER, 'separate'] },
    dragonboat: { program: goProgram, args: ['dragonboat-groups'] },
    quiesce: { program: goProgram, args: ['dragonboat-quiescent-groups'] },
  }
  const systems: Record<string, Subject> = {}
  for (const id of ids) {
    const addresses = await freeAddresses(id === 'separate' ? 3 * groups : 3)
    systems[SYSTEM_NAMES[id]] = { id, ...commands[id], addresses }
  }
  return systems
}
