/**
 * Dialogs for editing and deleting rows. Rows are edited as text and never re-serialized, which
 * preserves untouched fields exactly.
 */
import { useState } from 'preact/hooks'
import type { Key, Pair, Table } from '../api.ts'
import { useQuery } from '../data/query.ts'
import { request } from '../data/request.ts'
import { useConflict } from '../keys/conflict.tsx'
import { KeyField } from '../keys/key-field.tsx'
import { fromBase64, indented, toBase64 } from '../keys/encodings.ts'
import { Value } from '../keys/value.tsx'
import { Dialog } from '../parts/dialog.tsx'
import { Notice } from '../parts/layout.tsx'
import { Loaded } from '../parts/states.tsx'

interface RowProps {
  database: Key
  table: Table
  row: { key: string; stored: Key; pair: Pair }
}

/** Edits an existing row or creates a new row. */
export function RowEditor({ database, table, row }: Omit<RowProps, 'row'> & Partial<RowProps>) {
  const [key, setKey] = useState(row?.key ?? '')
  const [original] = useState(() => (row ? toDraft(row.pair) : '{\n  \n}'))
  const [text, setText] = useState(original)
  const { guarded, maySave, confirmation, conflict } = useConflict(row?.stored ?? '', row?.pair)
  const jsonError = findJsonError(text)
  const sample = useQuery('rows', { database, table: table.name, values: [], reverse: false })
  const types = new Set(sample.data?.rows.flatMap((each) => (each.key ? typeOf(each.key) : [])))
  const json = row?.key ?? toKeyJson(key, types)
  const isKeyKnown = row !== undefined || sample.data !== undefined
  const save = (): Promise<void> => {
    const value = toBase64(new TextEncoder().encode(text))
    return guarded((modRevision) =>
      request('putRow', { database, table: table.name, key: json, value, modRevision }),
    )
  }
  return (
    <Dialog
      title={`${row ? 'Edit row in' : 'New row in'} ${table.name}`}
      {...confirmation}
      hasDraft={key !== (row?.key ?? '') || text !== original}
      action={jsonError === null && maySave && isKeyKnown ? save : null}
    >
      <KeyField
        value={key}
        exists={row !== undefined}
        placeholder={'ada, 42, "42" or ["acme", 42]'}
        onInput={setKey}
      />
      {!row && key !== '' && (
        <Loaded query={sample}>
          {() => (
            <Notice tone={types.size === 0 || types.has(typeOf(json)) ? 'note' : 'warning'}>
              The key is <code>{json}</code>, of type {typeOf(json)}.{' '}
              {types.size > 0 && `Existing keys: ${[...types].join(' or ')}.`}
            </Notice>
          )}
        </Loaded>
      )}
      <textarea
        aria-label="Row as JSON"
        rows={conflict ? 6 : 16}
        spellcheck={false}
        value={text}
        onInput={(event) => setText(event.currentTarget.value)}
      />
      {jsonError !== null && <p class="fault">{jsonError}</p>}
      <p class="muted">
        Indexes are updated automatically. <strong>The schema is not checked</strong>, because it is
        defined in your application.
      </p>
      {conflict}
    </Dialog>
  )
}

export function DeleteRowDialog({ database, table, row: { key, pair } }: RowProps) {
  const deletion = { database, table: table.name, key, value: null, modRevision: pair.modRevision }
  return (
    <Dialog
      title={`Delete this row from ${table.name}?`}
      confirm="Delete"
      isDestructive
      action={() => request('putRow', deletion)}
    >
      <p class="key">{key}</p>
      <Value value={pair.value} />
    </Dialog>
  )
}

/** Input such as `42` or `true` is a string if the existing keys are strings. */
function toKeyJson(input: string, types: ReadonlySet<string>): string {
  const isString = types.size === 1 && types.has('string') && !/^["[]/.test(input)
  return isString || findJsonError(input) !== null ? JSON.stringify(input) : input
}

function typeOf(keyJson: string): string {
  const key: unknown = JSON.parse(keyJson)
  return Array.isArray(key) ? `[${key.map((part) => typeof part).join(', ')}]` : typeof key
}

function toDraft({ value }: Pair): string {
  const text = new TextDecoder().decode(fromBase64(value))
  return findJsonError(text) === null ? indented(text) : text
}

/** Returns the JSON syntax error message, or null if the text is valid. */
function findJsonError(text: string): string | null {
  try {
    JSON.parse(text)
    return null
  } catch (error) {
    return (error as Error).message
  }
}
