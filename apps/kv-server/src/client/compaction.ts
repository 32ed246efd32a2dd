/** `coracle compaction`. */
import type { ClientCommand } from './client-command.ts'
import { toggle } from './flags.ts'
import { parseInteger } from './operands.ts'
import { print } from './output.ts'

export const compaction: ClientCommand<{ readonly physical?: boolean }> = {
  operands: '<revision>',
  description: 'Permanently discards the history before a revision. Current values are kept.',
  formats: [],
  options: [toggle('physical', 'wait until the member has removed the history from its database')],
  async run({ etcd, flags: { physical }, operands }) {
    const revision = parseInteger('revision', operands[0])
    await etcd.compact(revision, { physical })
    await print([`compacted revision ${revision}`])
  },
}
