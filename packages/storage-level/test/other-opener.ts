/** Child process that opens a directory, prints the outcome, and exits without closing it. */
import { levelStorage } from '../src/index.ts'

const storage = levelStorage({ location: process.argv.at(-1)!, fsync: false })
process.stdout.write(
  await storage.load().then(
    () => 'opened',
    ({ code }) => code,
  ),
)
