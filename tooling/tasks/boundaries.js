/** Checks which package may import which, as turbo.json says, and which folder. */
import { wrongImports } from './folders.js'
import { bin, run } from './steps.js'

const { ok } = await run(process.execPath, [bin('turbo', 'bin/turbo'), 'boundaries'], 'inherit')
const wrong = [...wrongImports()]
for (const line of wrong) console.error(line)
if (!ok || wrong.length > 0) process.exitCode = 1
