/** `coracle inspect`: compares stopped members, without a quorum or credentials. */
import { tmpdir } from 'node:os'
import { Command } from 'commander'
import { explain } from '../../base/log/explain.ts'
import { formatTable } from '../../base/text/table.ts'
import { parseFlags } from '../../client/flags.ts'
import { readFileNames } from '../../member/data-dir/files.ts'
import { openDirectory } from './directory.ts'
import { scratchIn } from './scratch.ts'

const OK = 0
const FAILED = 1
const TITLES = ['DATA DIR', 'LAST TERM', 'LAST INDEX', 'REVISION', 'KEYS']

/** Runs `coracle inspect` and returns its exit code. */
export async function runInspectCommand(args: readonly string[]): Promise<number> {
  const command = new Command('coracle inspect')
    .description(
      "Prints the last log entry, revision and number of keys in a stopped member's data directory, which is not modified. " +
        'The most up-to-date member has the highest last term and, within that term, the highest last index.',
    )
    .argument('<data-dir>')
  if (!parseFlags(command, args)) return OK
  const [dataDir = ''] = command.args
  try {
    await printSummary(dataDir)
    return OK
  } catch (error) {
    process.stderr.write(`coracle: ${dataDir} cannot be inspected: ${explain(error)}\n`)
    return FAILED
  }
}

async function printSummary(dataDir: string): Promise<void> {
  if ((await readFileNames(dataDir)).length === 0) throw new Error('it is empty')
  using scratch = scratchIn(tmpdir())
  await using source = await openDirectory(dataDir, scratch)
  const { revision, totalKey } = await source.status()
  const { term = 'unknown', index = 'unknown' } = source.lastEntry ?? {}
  const row = [dataDir, term, index, revision, totalKey].map(String)
  process.stdout.write(`${formatTable(TITLES, [row]).join('\n')}\n`)
  for (const damage of source.damage) process.stderr.write(`warning: ${damage}\n`)
}
