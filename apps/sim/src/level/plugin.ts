import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Plugin } from 'esbuild'

/** Bundles storage-level with platform.ts instead of the real platform. `app` is the path of apps/sim. */
export function simulatedLevelDb(app: string): Plugin {
  const platform = JSON.stringify(join(app, 'src/level/platform.ts'))
  return {
    name: 'simulated LevelDB',
    setup(build) {
      build.onLoad({ filter: /storage-level[\\/]src[\\/]/ }, async ({ path }) => {
        const source = await readFile(path, 'utf8')
        const redirected = source.replaceAll(
          /'(node:fs[^']*|\.\/leveldb\/leveldb-engine\.ts|\.\.?\/file-system\.ts)'/g,
          () => platform,
        )
        const contents = `${redirected}\nimport { FinalizationRegistry } from ${platform}`
        return { contents, loader: 'ts' }
      })
    },
  }
}
