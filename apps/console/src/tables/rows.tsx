/**
 * Shows a page of rows as a grid. Columns are inferred from the rows, because no schema is stored.
 */
import { useState } from 'preact/hooks'
import type { Row } from '../api.ts'
import { Drawer } from '../database/drawer.tsx'
import { Json } from '../database/json.tsx'
import { Pager, usePages } from '../database/pages.tsx'
import { WriteButton } from '../parts/dialog.tsx'
import { Icon } from '../parts/icon.tsx'
import { Empty, Loaded } from '../parts/states.tsx'
import { DeleteRowDialog, RowEditor } from './dialogs.tsx'
import type { QueryProps } from './lookup.tsx'

const MAX_COLUMNS = 100

const FLAWS = {
  damaged: {
    tone: 'critical',
    about:
      'The application cannot read this row, because another tool wrote an invalid key or value',
  },
  expired: { tone: '', about: 'This row has expired and will be deleted' },
  stale: {
    tone: 'warning',
    about: 'This index entry does not match its row: repair it with checkIndex',
  },
}

export function RowList({ database, table, query }: QueryProps) {
  const pages = usePages('rows', { database, table: table.name, ...query })
  const [chosen, choose] = useState<Row | null>(null)
  const index = table.indexes.find(({ name }) => name === query.index)
  return (
    <>
      {typeof index?.filledRows === 'number' && (
        <p class="stale">This index is still being backfilled, so some rows are missing.</p>
      )}
      <Loaded query={pages.query}>
        {({ rows, count, isByBeginning }) => (
          <>
            {isByBeginning && count > 0 && (
              <p class="hint">
                No exact match for “{query.values.at(-1)}”. Showing prefix matches.
              </p>
            )}
            {rows.length > 0 ? (
              <Grid key={pages.cursors.length} rows={rows} chosen={chosen} choose={choose} />
            ) : (
              <Empty icon="tables" title={query.values.length > 0 ? 'No row matches' : 'No rows'} />
            )}
            <Pager pages={pages} shown={rows.length} count={count} />
          </>
        )}
      </Loaded>
      {chosen && (
        <Drawer
          title={chosen.key ?? chosen.stored}
          stored={chosen.stored}
          missingTitle="This row does not exist"
          close={() => choose(null)}
          actions={(pair) => {
            const { key, stored } = chosen
            if (key === null || table.obstacle !== null) return null
            const props = { database, table, row: { key, stored, pair } }
            return (
              <>
                <WriteButton dialog={<RowEditor {...props} />}>
                  <Icon name="edit" />
                  Edit
                </WriteButton>
                <WriteButton dialog={<DeleteRowDialog {...props} />}>Delete</WriteButton>
              </>
            )
          }}
        />
      )}
    </>
  )
}

function Grid(props: { rows: readonly Row[]; chosen: Row | null; choose: (row: Row) => void }) {
  const { rows, chosen, choose } = props
  const fields = new Set(rows.flatMap(({ cells }) => cells.map(([field]) => field)))
  const columns = [...fields].slice(0, MAX_COLUMNS)
  return (
    <div class="grid" tabIndex={0} role="region" aria-label="Rows">
      <table>
        <thead>
          <tr>
            <th>Key</th>
            {columns.map((field) => (
              <th>{field === null ? <em>Value</em> : field || '""'}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => {
            const cells = new Map(row.cells)
            return (
              <tr aria-current={row.stored === chosen?.stored} onClick={() => choose(row)}>
                <th scope="row">
                  <button class="opener">{formatRowKey(row)}</button>
                  {row.flaw && (
                    <span class={`badge ${FLAWS[row.flaw].tone}`} title={FLAWS[row.flaw].about}>
                      {row.flaw === 'damaged' ? 'malformed' : row.flaw}
                    </span>
                  )}
                </th>
                {columns.map((field) => {
                  const text = cells.get(field)
                  return <td>{text !== undefined && <Json text={text} />}</td>
                })}
              </tr>
            )
          })}
        </tbody>
      </table>
    </div>
  )
}

function formatRowKey({ key, stored }: Row) {
  if (key === null) return stored
  const parts = [JSON.parse(key) as unknown].flat()
  return parts.map((part, at) => [
    at > 0 && <span class="nested">, </span>,
    <Json text={JSON.stringify(part)} />,
  ])
}
