import { hierarchy, treemap } from 'd3-hierarchy'
import { useWidth } from '../parts/width.ts'

export interface Tile {
  readonly label: string
  readonly href: string
  readonly color: string
  readonly amount: number
  readonly caption: string
  /** The fraction of the size used by old revisions, from 0 to 1. Drawn as a hatched area. */
  readonly historyShare: number
}

const HEIGHT = 320

/**
 * A treemap sized by `amount`. The accompanying table provides the same data for keyboard and
 * screen reader users.
 */
export function Treemap({ tiles }: { tiles: readonly Tile[] }) {
  const { ref, width } = useWidth()
  type Datum = { readonly amount?: number; readonly children?: readonly Tile[] }
  const root = hierarchy<Datum>({ children: tiles }).sum(({ amount = 0 }) => amount)
  const { children = [] } = treemap<Datum>().size([width, HEIGHT]).paddingInner(3).round(true)(root)
  return (
    <div class="treemap" ref={ref} style={{ height: `${HEIGHT}px` }} aria-hidden="true">
      {children.map(({ data, x0, x1, y0, y1 }) => {
        const { label, href, color, caption, historyShare } = data as Tile
        const position = {
          left: `${x0}px`,
          top: `${y0}px`,
          width: `${x1 - x0}px`,
          height: `${y1 - y0}px`,
        }
        return (
          <a
            href={href}
            tabIndex={-1}
            title={`${label}: ${caption}`}
            style={{ ...position, '--color': color }}
          >
            <i class="hatched" style={{ height: `${100 * historyShare}%` }} />
            <strong>{label}</strong>
            <span>{caption}</span>
          </a>
        )
      })}
    </div>
  )
}
