/**
 * Bundles the playground into the directory given as the first argument (default: dist). If a
 * second argument gives the manual's URL, the page links to it.
 */
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build } from 'esbuild'

const outdir = resolve(process.argv[2] ?? resolve(import.meta.dirname, 'dist'))
const read = (path) => readFileSync(resolve(import.meta.dirname, path), 'utf8')
const stories = Object.entries(JSON.parse(read('src/stories.json'))).map(([name, title]) => ({
  name,
  title,
  text: read(`../../packages/simulator/scenarios/${name}.txt`),
}))

await build({
  absWorkingDir: import.meta.dirname,
  entryPoints: ['src/index.html', 'src/main.tsx', 'src/main.css', '@coracle/console/icon.svg'],
  entryNames: '[name]',
  loader: { '.html': 'copy', '.svg': 'copy' },
  define: {
    STORY_FILES: JSON.stringify(stories),
    MANUAL_URL: JSON.stringify(process.argv[3] ?? null),
  },
  conditions: ['@coracle/source'],
  outdir,
  bundle: true,
  minify: true,
  // Browsers do not load ES modules from file:// URLs.
  format: 'iife',
  target: 'es2023',
})
console.log(`Open ${pathToFileURL(resolve(outdir, 'index.html')).href}`)
