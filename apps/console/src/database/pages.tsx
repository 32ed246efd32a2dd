/**
 * Cursor-based pagination. Cursors are forward-only, so the client keeps a stack for going back.
 */
import { useEffect, useRef, useState } from 'preact/hooks'
import type { RequestOf, ResponseOf } from '../api.ts'
import { number } from '../data/format.ts'
import type { Query } from '../data/keep-current.ts'
import { useQuery } from '../data/query.ts'
import { POLLED } from './frame.tsx'

/**
 * The cursors of the pages visited so far, excluding the first page. `offset` is the number of
 * items before a page.
 */
type CursorStack = readonly { readonly after: string; readonly offset: number }[]

interface Pages<Data> {
  readonly query: Query<Data>
  readonly cursors: CursorStack
  readonly go: (cursors: CursorStack) => void
}

/**
 * Keeps showing the current page while the next page loads, to avoid layout shift and loss of
 * focus.
 */
export function usePages<Name extends 'rows' | 'jobs'>(
  name: Name,
  body: RequestOf<Name>,
): Pages<ResponseOf<Name>> {
  const id = JSON.stringify(body)
  const [wanted, setWanted] = useState<{ id: string; cursors: CursorStack }>({ id, cursors: [] })
  const cursors = wanted.id === id ? wanted.cursors : []
  const query = useQuery(name, { ...body, after: cursors.at(-1)?.after }, POLLED)
  const shown = useRef({ id, cursors, query })
  if (query.data || query.error || shown.current.id !== id) shown.current = { id, cursors, query }
  return { ...shown.current, go: (next) => setWanted({ id, cursors: next }) }
}

interface PagerProps {
  pages: Pages<{ readonly next: string | null }>
  shown: number
  count: number
}

export function Pager({ pages: { query, cursors, go }, shown, count }: PagerProps) {
  const offset = cursors.at(-1)?.offset ?? 0
  const after = query.data?.next ?? null
  // Go back if deletions have emptied the last page.
  useEffect(() => {
    if (shown === 0 && after === null && cursors.length > 0) go(cursors.slice(0, -1))
  }, [shown, after, cursors.length])
  if (shown === 0 && offset === 0) return null
  return (
    <footer class="pager row spread">
      <span class="muted">
        {shown > 0 && `${number(offset + 1)}–${number(offset + shown)} of ${number(count)}`}
      </span>
      {(offset > 0 || after !== null) && (
        <div class="row">
          <button class="small" disabled={offset === 0} onClick={() => go([])}>
            First
          </button>
          <button class="small" disabled={offset === 0} onClick={() => go(cursors.slice(0, -1))}>
            Previous
          </button>
          <button
            class="small"
            disabled={after === null}
            onClick={() => after && go([...cursors, { after, offset: offset + shown }])}
          >
            Next
          </button>
        </div>
      )}
    </footer>
  )
}
