import { once } from 'node:events'
import { LocalCluster } from './cluster.ts'
import { describeUsage, type Flags, parseFlags, type Usage } from './config.ts'

interface Demo extends Usage {
  /** The path of the program that each member runs. */
  readonly member: string
  /** Starts the members, and runs the scripted or the interactive mode. */
  run(cluster: LocalCluster): Promise<void>
}

/** Runs a demo until it finishes or is interrupted. Then stops its members and deletes their data. */
export async function launch(demo: Demo): Promise<void> {
  try {
    const flags = parseFlags(demo)
    if (flags.help) console.log(describeUsage(demo))
    else await run(demo, flags)
  } catch (error) {
    console.error(
      `demo-${demo.name}: ${(error as Error).message}\nRun with --help for the options.`,
    )
    process.exitCode = 1
  }
}

async function run(demo: Demo, flags: Flags): Promise<void> {
  const stop = new AbortController()
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => stop.abort())
  process.stdout.on('error', () => stop.abort())
  await using cluster = new LocalCluster(demo.member, flags, stop.signal)
  console.log(
    `Starting three members with ${flags.storage} storage and ${flags.transport} transport`,
  )
  try {
    await Promise.race([once(stop.signal, 'abort'), demo.run(cluster)])
    if (flags.scripted && stop.signal.aborted) process.exitCode = 130
  } finally {
    stop.abort()
  }
}
