/** Time series charts of cluster activity. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import uPlot from 'uplot'
import type { Activity, SeriesName } from '../api.ts'
import { number } from '../data/format.ts'
import { theme } from './theme.ts'
import { useWidth } from './width.ts'

interface Line {
  readonly name: SeriesName
  readonly label: string
  /** The name of a CSS colour variable, without the leading `--`. */
  readonly color: string
}

interface ChartProps {
  activity: Activity
  lines: readonly Line[]
  format: (value: number) => string
  spanMs?: number
}

const HEIGHT = 170
const RATES: readonly Line[] = [
  { name: 'reads', label: 'Reads', color: 'series-1' },
  { name: 'writes', label: 'Writes', color: 'series-2' },
  { name: 'failures', label: 'Failed', color: 'critical' },
]

export function RatesChart(props: Pick<ChartProps, 'activity' | 'spanMs'>) {
  const hasFailures = props.activity.series.failures.some(Boolean)
  return <Chart {...props} lines={hasFailures ? RATES : RATES.slice(0, -1)} format={number} />
}

export function Chart({ activity, lines, format, spanMs = Infinity }: ChartProps) {
  const { ref, width } = useWidth()
  const plot = useRef<uPlot | null>(null)
  const [hovered, setHovered] = useState<number | null>(null)
  const values = lines.map(({ name }) => activity.series[name].slice(-spanMs / activity.intervalMs))
  useLayoutEffect(() => {
    if (ref.current === null) return undefined
    const hooks = { setCursor: [({ cursor }: uPlot) => setHovered(cursor.idx ?? null)] }
    plot.current = new uPlot(
      { ...chartOptions(ref.current, lines, format), width, hooks },
      [[]],
      ref.current,
    )
    return () => plot.current?.destroy()
  }, [width, theme.value, lines.length])
  useLayoutEffect(() => {
    const times = values[0]?.map(
      (_, at, all) => Date.now() - (all.length - 1 - at) * activity.intervalMs,
    )
    plot.current?.setData([times ?? [], ...values])
  }, [activity, spanMs, width, theme.value])
  return (
    <figure class="chart">
      <div ref={ref} aria-hidden="true" />
      <figcaption class="legend">
        {lines.map(({ label, color }, at) => {
          const value = values[at]?.at(hovered ?? -1) ?? null
          return (
            <span>
              <i style={{ '--color': `var(--${color})` }} />
              {label} <b>{value === null ? '–' : format(value)}</b>
            </span>
          )
        })}
      </figcaption>
    </figure>
  )
}

function chartOptions(
  element: HTMLElement,
  lines: readonly Line[],
  format: ChartProps['format'],
): Omit<uPlot.Options, 'width'> {
  // Resolve colours through the DOM, because canvas does not support CSS variables or
  // `light-dark()`.
  const colorOf = (token: string, percent = 100): string => {
    element.style.color = `color-mix(in srgb, var(--${token}) ${percent}%, transparent)`
    return getComputedStyle(element).color
  }
  const axis = {
    stroke: colorOf('muted'),
    font: `11px ${getComputedStyle(element).fontFamily}`,
    ticks: { show: false },
  }
  const clock = (time: number, stepMs: number): string =>
    new Date(time).toLocaleTimeString('en-GB', { timeStyle: stepMs < 60_000 ? 'medium' : 'short' })
  return {
    height: HEIGHT,
    ms: 1,
    legend: { show: false },
    cursor: { y: false, drag: { x: false }, sync: { key: 'activity' } },
    scales: {
      x: { range: (_, from) => [Math.min(from ?? Infinity, Date.now() - 30_000), Date.now()] },
      y: { range: (_, _min, max) => [0, 1.15 * max || 1] },
    },
    axes: [
      {
        ...axis,
        size: 26,
        space: 90,
        grid: { show: false },
        values: (_, times, _axis, _space, stepMs) => times.map((time) => clock(time, stepMs)),
      },
      {
        ...axis,
        size: 56,
        grid: { stroke: colorOf('line'), width: 1 },
        values: (_, ticks) => ticks.map(format),
      },
    ],
    series: [
      {},
      ...lines.map(({ color }) => ({
        stroke: colorOf(color),
        fill: colorOf(color, 9),
        width: 1.5,
        points: { show: false, size: 4, filter: isolatedPoints },
      })),
    ],
  }
}

/** Finds samples with a gap on both sides, which must be drawn as points to be visible. */
function isolatedPoints({ data }: uPlot, series: number): number[] {
  const has = (at: number): boolean => typeof data[series]?.[at] === 'number'
  return [...data[0].keys()].filter((at) => has(at) && !has(at - 1) && !has(at + 1))
}
