/** Row lookup by primary key or index. The query is stored in the URL. */
import { useEffect, useLayoutEffect, useState } from 'preact/hooks'
import type { Key, RequestOf, Table } from '../api.ts'
import { hrefOf, replaceRoute, route } from '../data/route.ts'
import { Choice } from '../parts/layout.tsx'

export type RowQuery = Pick<RequestOf<'rows'>, 'index' | 'values' | 'reverse'>

export interface QueryProps {
  database: Key
  table: Table
  query: RowQuery
}

const TYPING_PAUSE_MS = 250
/** Safe as a separator, because text inputs cannot contain newlines. */
const SEPARATOR = '\n'

export function readLookup(): RowQuery {
  const { index, values, order } = route.value
  return { index, values: values?.split(SEPARATOR) ?? [], reverse: order === 'descending' }
}

export function Lookup({ database, table, query }: QueryProps) {
  const [typed, setTyped] = useState<readonly string[]>(query.values)
  const toHref = ({ index, values, reverse }: RowQuery): string =>
    hrefOf('tables', {
      database,
      name: table.name,
      index,
      values: values.join(SEPARATOR),
      order: reverse ? 'descending' : '',
    })
  const [wanted, shown] = [toHref({ ...query, values: takeFilled(typed) }), toHref(query)]
  useLayoutEffect(() => {
    if (wanted !== shown) setTyped(query.values)
  }, [shown])
  useEffect(() => {
    if (wanted === shown) return undefined
    const timer = setTimeout(() => replaceRoute(wanted), TYPING_PAUSE_MS)
    return () => clearTimeout(timer)
  }, [wanted])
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
            disabled={at > takeFilled(typed).length}
            value={typed[at] ?? ''}
            onInput={({ currentTarget }) =>
              setTyped(
                labels.map((_, each) => (each === at ? currentTarget.value : (typed[each] ?? ''))),
              )
            }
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

function listLabels({ indexes, keyParts }: Table, index: string | undefined): string[] {
  const fields = indexes.find(({ name }) => name === index)?.fields
  if (fields) return fields.map(({ name }) => name)
  return keyParts === 1 ? ['key'] : Array.from({ length: keyParts }, (_, at) => `part ${at + 1}`)
}

/** Returns the leading non-empty values, because index lookups require a leftmost prefix. */
function takeFilled(values: readonly string[]): string[] {
  return values.slice(0, [...values, ''].indexOf(''))
}
