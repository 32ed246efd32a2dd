import type { Key, Table } from '../api.ts'
import { counted, number } from '../data/format.ts'
import { hrefOf, route } from '../data/route.ts'
import { Frame, ReadOnlyNotice } from '../database/frame.tsx'
import { WriteButton } from '../parts/dialog.tsx'
import { Icon } from '../parts/icon.tsx'
import { Card } from '../parts/layout.tsx'
import { RowEditor } from './dialogs.tsx'
import { Indexes } from './indexes.tsx'
import { Lookup, readLookup } from './lookup.tsx'
import { RowList } from './rows.tsx'

export function TablesView() {
  return (
    <Frame
      view="tables"
      title="Tables"
      about="The rows and indexes of a service"
      list={({ tables }) => tables}
      summarize={({ rows }) => <span class="muted number">{number(rows)}</span>}
      none="A table appears here once it has a row or an index."
    >
      {(table, database) => <TablePane database={database} table={table} />}
    </Frame>
  )
}

function TablePane({ database, table }: { database: Key; table: Table }) {
  const { name, rows, indexes, obstacle } = table
  const showsIndexes = route.value.tab === 'indexes'
  const title = (
    <>
      {name} <span class="muted">{counted(rows, 'row')}</span>
    </>
  )
  const add = obstacle === null && (
    <WriteButton kind="primary" dialog={<RowEditor database={database} table={table} />}>
      <Icon name="plus" />
      New row
    </WriteButton>
  )
  return (
    <>
      <ReadOnlyNotice reason={obstacle} />
      <Card title={title} aside={add}>
        <nav class="tabs" aria-label="Table">
          <a href={hrefOf('tables', { database, name })} aria-current={!showsIndexes}>
            Rows
          </a>
          <a
            href={hrefOf('tables', { database, name, tab: 'indexes' })}
            aria-current={showsIndexes}
          >
            Indexes{' '}
            <span
              class={
                indexes.every(({ filledRows }) => filledRows === null) ? 'badge' : 'badge warning'
              }
            >
              {indexes.length}
            </span>
          </a>
        </nav>
        {showsIndexes ? (
          <Indexes database={database} table={table} />
        ) : (
          <>
            <Lookup database={database} table={table} />
            <RowList database={database} table={table} query={readLookup()} />
          </>
        )}
      </Card>
    </>
  )
}
