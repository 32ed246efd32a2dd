import type { Index, Key, Table as TableSummary } from '../api.ts'
import { number } from '../data/format.ts'
import { hrefOf } from '../data/route.ts'
import { Meter, Table } from '../parts/layout.tsx'
import { Empty } from '../parts/states.tsx'

export function Indexes({ database, table }: { database: Key; table: TableSummary }) {
  if (table.indexes.length === 0)
    return (
      <Empty icon="tables" title="No indexes">
        Rows in this table can be looked up only by primary key.
      </Empty>
    )
  return (
    <Table texts={['Index', 'State']} numbers={['Entries']}>
      {table.indexes.map((index) => (
        <tr>
          <td class="grows">
            <a href={hrefOf('tables', { database, name: table.name, index: index.name })}>
              {index.isExpiry ? 'Expiry' : index.name}
            </a>{' '}
            {index.isUnique && <span class="badge accent">unique</span>}
            <small>on {index.fields.map(formatField).join(', ')}</small>
          </td>
          <td class="unbroken">
            <State filledRows={index.filledRows} rows={table.rows} />
          </td>
          <td class="number">{number(index.entries)}</td>
        </tr>
      ))}
    </Table>
  )
}

function State({ filledRows, rows }: { filledRows: number | null; rows: number }) {
  if (filledRows === null) return <span class="badge ok">Ready</span>
  return (
    <>
      <span class="badge warning">Backfilling</span> {number(filledRows)} of {number(rows)} rows
      <Meter share={filledRows / rows} tone="warning" />
      <small>If it stalls, see the service’s log.</small>{' '}
    </>
  )
}

function formatField({ name, isEach, isLowerCase }: Index['fields'][number]): string {
  return `${isEach ? 'each of ' : ''}${name}${isLowerCase ? ' in lower case' : ''}`
}
