/** Launches three members. The store itself is in member.ts. */
import { once } from 'node:events'
import { INITIAL_MEMBERS, LocalCluster } from './cluster.ts'
import { type Flags, parseFlags, USAGE } from './config.ts'
import { runInteractive } from './interactive.ts'
import { runScripted } from './scripted.ts'

try {
  const flags = parseFlags()
  if (flags.help) console.log(USAGE)
  else await run(flags)
} catch (error) {
  console.error(`demo-kv: ${(error as Error).message}\nRun with --help for the options.`)
  process.exitCode = 1
}

async function run(flags: Flags): Promise<void> {
  const stop = new AbortController()
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => stop.abort())
  process.stdout.on('error', () => stop.abort())
  await using cluster = new LocalCluster(flags, stop.signal)
  const demonstrate = async (): Promise<void> => {
    console.log(
      `Starting three members with ${flags.storage} storage and ${flags.transport} transport`,
    )
    await Promise.all(INITIAL_MEMBERS.map((id) => cluster.start(id)))
    await (flags.scripted ? runScripted : runInteractive)(cluster)
  }
  try {
    await Promise.race([once(stop.signal, 'abort'), demonstrate()])
    if (flags.scripted && stop.signal.aborted) process.exitCode = 130
  } finally {
    stop.abort()
  }
}
