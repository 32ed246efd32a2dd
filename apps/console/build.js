/** Bundles the web console. Called by the server build. */
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'

/** Writes the bundle to `outdir` and returns the input file paths, relative to this directory. */
export async function buildConsole(outdir) {
  const { metafile } = await build({
    absWorkingDir: fileURLToPath(new URL('.', import.meta.url)),
    entryPoints: ['src/index.html', 'src/icon.svg', 'src/main.tsx', 'src/main.css'],
    loader: { '.html': 'copy', '.svg': 'copy' },
    // Resolve by path, because an installation from git has no workspace links.
    alias: { '@coracle/etcd-protocol/internal': '../../packages/etcd-protocol/src/internal.ts' },
    outdir,
    bundle: true,
    minify: true,
    format: 'esm',
    target: 'es2023',
    metafile: true,
  })
  return Object.keys(metafile.inputs)
}

if (process.argv[1] === fileURLToPath(import.meta.url)) await buildConsole('dist')
