import { application } from '@coracle/tooling-tsup'
import { simulatedLevelDb } from './src/level/plugin.ts'

export default application(
  { main: 'src/main.ts', worker: 'src/worker.ts', mutations: 'src/mutations.ts' },
  {
    // The server's startup logic has no build of its own, so it is bundled from source.
    esbuildOptions(options) {
      options.conditions = ['@coracle/source']
    },
    noExternal: ['@coracle/storage-level'],
    esbuildPlugins: [simulatedLevelDb(process.cwd())],
    // Its CommonJS dependencies need `require`.
    banner: {
      js: "import { createRequire as _of } from 'node:module'; const require = _of(import.meta.url)",
    },
  },
)
