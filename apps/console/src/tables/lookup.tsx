/** Row lookup by primary key or index. The query is stored in the URL. */
import type { Key, RequestOf, Table } from '../api.ts'
import { hrefOf, route, typedRoute, typeRoute } from '../data/route.ts'
import { Choice } from '../parts/layout.tsx'

export type RowQuery = Pick<RequestOf<'rows'>, 'index' | 'values' | 'reverse'>

export interface QueryProps {
  database: Key
  table: Table
  query: RowQuery
}

/** Safe as a separator, because text inputs cannot contain newlines. */
const SEPARATOR = '\n'

export function readLookup(): RowQuery {
  const query = toQuery(route.value)
  return { ...query, values: takeFilled(query.values) }
}

export function Lookup({ database, table }: Omit<QueryProps, 'query'>) {
  const query = toQuery(typedRoute.value)
  const toHref = ({ index, values, reverse }: RowQuery): string =>
    hrefOf('tables', {
      database,
      name: table.name,
      index,
      values: values.some(Boolean) ? values.join(SEPARATOR) : '',
      order: reverse ? 'descending' : '',
    })
  const labels = listLabels(table, query.index)
  return (
    <div class="lookup row" role="search">
      <select
        aria-label="Find by"
        value={query.index ?? ''}
        onChange={({ currentTarget }) =>
          location.assign(toHref({ ...query, index: currentTarget.value, values: [] }))
        }
      >
        <option value="">By key</option>
        {table.indexes.map(({ name, isExpiry }) => (
          <option value={name}>{isExpiry ? 'By expiry' : name}</option>
        ))}
      </select>
      {labels.map((label, at) => (
        <label>
          <span>{label}</span>
          <input
            type="search"
            spellcheck={false}
            autocapitalize="off"
            disabled={at > takeFilled(query.values).length}
            value={query.values[at] ?? ''}
            onInput={({ currentTarget }) => {
              const values = labels.map((_, each) => query.values[each] ?? '')
              typeRoute(toHref({ ...query, values: values.with(at, currentTarget.value) }))
            }}
          />
        </label>
      ))}
      <Choice
        label="Order"
        options={['Ascending', 'Descending']}
        value={query.reverse ? 'Descending' : 'Ascending'}
        onChange={(order) => location.assign(toHref({ ...query, reverse: order === 'Descending' }))}
      />
    </div>
  )
}

function toQuery({ index, values, order }: typeof route.value): RowQuery {
  return { index, values: values?.split(SEPARATOR) ?? [], reverse: order === 'descending' }
}

function listLabels({ indexes, keyParts }: Table, index: string | undefined): string[] {
  const fields = indexes.find(({ name }) => name === index)?.fields
  if (fields) return fields.map(({ name }) => name)
  return keyParts === 1 ? ['key'] : Array.from({ length: keyParts }, (_, at) => `part ${at + 1}`)
}

/** Returns the leading non-empty values, because index lookups require a leftmost prefix. */
function takeFilled(values: readonly string[]): string[] {
  return values.slice(0, [...values, ''].indexOf(''))
}
