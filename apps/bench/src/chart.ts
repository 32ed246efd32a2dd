/** Draws the manual's chart from the results that were saved with `CORACLE_BENCH_OUTPUT`. */
import { writeFile } from 'node:fs/promises'
import { selectGroups } from './chart/selection.ts'
import { drawChart } from './chart/svg.ts'
import { loadResults } from './saved-results.ts'

const [directory, file] = process.argv.slice(2)
if (directory === undefined || file === undefined) {
  console.error('usage: node apps/bench/dist/chart.js RESULTS_DIRECTORY FILE.svg')
  process.exit(2)
}

const results = await loadResults(directory)
const { groups, missing } = selectGroups(results.flatMap(({ rows }) => rows))
for (const name of missing) console.error(`not measured, omitted from the chart: ${name}`)
const captions = [
  'Median and range of the ratios in interleaved rounds, on a logarithmic axis.',
  'Ratios of time and memory are inverted, so that higher is always better.',
  ...new Set(results.map(({ machine }) => machine)),
]
await writeFile(file, drawChart(groups, captions))
