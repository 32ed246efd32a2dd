/** Draws ratios and their ranges on a logarithmic axis. */
import { ratioFigure } from '../report.ts'
import type { Summary } from '../statistics.ts'

export interface Group {
  readonly title: string
  /** A ratio above 1 means that Coracle is better. */
  readonly points: readonly (Summary & { readonly label: string })[]
}

const WIDTH = 760
const MARGIN = 14
const PLOT = { left: 350, right: 690, top: 52 }
const LINE_HEIGHT = 19

/** The opaque background keeps the text legible if the page and the browser use different themes. */
const STYLE = `
svg { font: 13px system-ui, sans-serif; --paper: #fff; --ink: #1f2328; --grid: #d8dee4; --better: #0969da; --worse: #bc4c00 }
@media (prefers-color-scheme: dark) { svg { --paper: #1b1b1f; --ink: #dfdfd6; --grid: #3c3f44; --better: #58a6ff; --worse: #f0883e } }
svg { color: var(--ink) }
rect { fill: var(--paper) }
text, circle { fill: currentColor }
line { stroke: currentColor }
.grid { color: var(--grid) }
.better { color: var(--better); stroke-width: 2 }
.worse { color: var(--worse); stroke-width: 2 }
.title { font-weight: 600 }
.middle { text-anchor: middle }
.end { text-anchor: end }
`

export function drawChart(groups: readonly Group[], captions: readonly string[]): string {
  const all = groups.flatMap(({ points }) => points)
  if (all.length === 0) throw new RangeError('there are no results to draw')
  const invalid = all.find(({ min, max }) => !(min > 0 && Number.isFinite(max)))
  if (invalid) throw new RangeError(`the ratio of "${invalid.label}" must be positive and finite`)
  const low = Math.log10(Math.min(0.1, ...all.map(({ min }) => min)))
  const high = Math.log10(Math.max(10, ...all.map(({ max }) => max)))
  const x = (ratio: number): number =>
    Math.round(PLOT.left + ((Math.log10(ratio) - low) / (high - low)) * (PLOT.right - PLOT.left))
  const ticks: number[] = []
  for (let power = Math.floor(low); power <= high; power++)
    for (const tick of [Number(`1e${power}`), Number(`3e${power}`)])
      if (x(tick) >= PLOT.left && x(tick) <= PLOT.right) ticks.push(tick)

  const shapes = [
    text(x(1) - 8, 24, '← Coracle is worse', 'worse title end'),
    text(x(1) + 8, 24, 'Coracle is better →', 'better title'),
  ]
  let y = PLOT.top
  for (const { title, points } of groups) {
    shapes.push(text(MARGIN, y, title, 'title'))
    const bottom = y + (points.length + 0.5) * LINE_HEIGHT
    for (const tick of ticks)
      shapes.push(
        text(x(tick), y, `${tick}`, 'middle'),
        line([x(tick), y + 9], [x(tick), bottom], tick === 1 ? 'parity' : 'grid'),
      )
    for (const { label, median, min, max } of points) {
      y += LINE_HEIGHT
      const side = median < 1 ? 'worse' : 'better'
      shapes.push(
        text(PLOT.left - MARGIN, y, label, 'end'),
        line([PLOT.left, y], [PLOT.right, y], 'grid'),
        line([x(min), y], [x(max), y], side),
        `<circle cx="${x(median)}" cy="${y}" r="3.5" class="${side}"/>`,
        text(WIDTH - MARGIN, y, `${ratioFigure(median)}×`, `${side} end`),
      )
    }
    y += 1.5 * LINE_HEIGHT
  }
  const height = Math.ceil(y + captions.length * LINE_HEIGHT)
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${WIDTH}" height="${height}" viewBox="0 0 ${WIDTH} ${height}" role="img">`,
    '<title>Performance of Coracle relative to other systems</title>',
    `<style>${STYLE}</style>`,
    '<rect width="100%" height="100%" rx="6"/>',
    ...shapes,
    ...captions.map((caption, at) => text(MARGIN, y + at * LINE_HEIGHT, caption, 'caption')),
    '</svg>\n',
  ].join('\n')
}

function text(x: number, y: number, content: string, classes: string): string {
  const escaped = content.replaceAll('&', '&amp;').replaceAll('<', '&lt;')
  return `<text x="${x}" y="${y + 4}" class="${classes}">${escaped}</text>`
}

function line([x1, y1]: [number, number], [x2, y2]: [number, number], classes: string): string {
  return `<line x1="${x1}" y1="${y1}" x2="${x2}" y2="${y2}" class="${classes}"/>`
}
