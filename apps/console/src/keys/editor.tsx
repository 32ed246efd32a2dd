import type { TargetedClipboardEvent } from 'preact'
import { useRef, useState } from 'preact/hooks'
import type { Key, Pair } from '../api.ts'
import { request } from '../data/request.ts'
import { keysHref } from '../data/route.ts'
import { Dialog, isDismissed } from '../parts/dialog.tsx'
import { Choice } from '../parts/layout.tsx'
import { useConflict } from './conflict.tsx'
import { DatabaseWarning } from './database-warning.tsx'
import { fromBase64, fromHex, indented, isJson, textOf, toBase64, toHex } from './encodings.ts'
import { KeyField } from './key-field.tsx'
import { applyEdit, endingsOf, selectedText, withEnding } from './line-endings.ts'

const ENDING_NAMES: Readonly<Record<string, string>> = { '\n': 'LF', '\r\n': 'CRLF' }
const MAX_EARLIER_DRAFTS = 50

interface Draft {
  readonly format: 'Text' | 'Hex'
  readonly text: string
}

/**
 * The value editor. If `pair` is omitted, it creates a new key, and the key field is prefilled with
 * `name`.
 */
export function Editor({ name, pair }: { name: Key; pair?: Pair }) {
  const [key, setKey] = useState(name)
  const [original] = useState(() => draftOf(fromBase64(pair?.value ?? ''), 'Text'))
  const [draft, setDraft] = useState(original)
  const { guarded, maySave, confirmation, conflict } = useConflict(name, pair)
  const bytes = draft.format === 'Hex' ? fromHex(draft.text) : new TextEncoder().encode(draft.text)
  const isText = draft.format === 'Text' || bytes === null || textOf(bytes) !== null
  const endings = draft.format === 'Text' ? endingsOf(draft.text) : []
  const newline = endings[0] ?? endingsOf(original.text)[0] ?? '\n'
  const inserted = useRef('')
  /** The browser's undo history has no line endings. */
  const earlier = useRef<readonly string[]>([])

  const copy = (event: TargetedClipboardEvent<HTMLTextAreaElement>): void => {
    const text = selectedText(draft.text, event.currentTarget)
    if (!text.includes('\r')) return
    event.preventDefault()
    event.clipboardData?.setData('text/plain', text)
    // No other way to delete the selection can be undone.
    if (event.type === 'cut') document.execCommand('delete')
  }
  const save = async (value: Uint8Array): Promise<void> => {
    const { hash } = location
    await guarded((modRevision) => request('put', { key, value: toBase64(value), modRevision }))
    // Show the key only to a user who has waited for the result.
    if (!isDismissed.value && location.hash === hash) location.hash = keysHref({ key })
  }
  return (
    <Dialog
      title={pair ? 'Edit the value' : 'New key'}
      {...confirmation}
      hasDraft={key !== name || draft.text !== original.text}
      action={bytes && maySave ? () => save(bytes) : null}
    >
      <KeyField value={key} exists={pair !== undefined} onInput={setKey} />
      <DatabaseWarning name={key} />
      <textarea
        aria-label="New value"
        placeholder="Value"
        rows={conflict ? 6 : 12}
        spellcheck={false}
        value={withEnding(draft.text, '\n')}
        onCopy={copy}
        onCut={copy}
        onDragStart={({ currentTarget, dataTransfer }) =>
          dataTransfer?.setData('text/plain', selectedText(draft.text, currentTarget))
        }
        onBeforeInput={({ data }) => (inserted.current = data ?? '')}
        onInput={({ currentTarget, inputType }) => {
          const candidates = inputType.startsWith('history')
            ? [original.text, ...earlier.current]
            : []
          const text =
            candidates.findLast((each) => withEnding(each, '\n') === currentTarget.value) ??
            applyEdit(draft.text, currentTarget, { inserted: inserted.current, newline })
          earlier.current = [...earlier.current, draft.text].slice(-MAX_EARLIER_DRAFTS)
          setDraft({ ...draft, text })
        }}
      />
      <div class="row">
        <Choice
          label="Format"
          options={isText ? ['Text', 'Hex'] : ['Hex']}
          value={draft.format}
          onChange={(format) => bytes && setDraft(draftOf(bytes, format))}
        />
        {endings.length > 0 && (
          <Choice<string>
            label="Line endings"
            options={['LF', 'CRLF']}
            value={ENDING_NAMES[endings.join('|')] ?? ''}
            onChange={(choice) =>
              setDraft({ ...draft, text: withEnding(draft.text, choice === 'LF' ? '\n' : '\r\n') })
            }
          />
        )}
        {endings.length > 1 && <span class="badge warning">Mixed line endings</span>}
        {isJson(draft.text) && (
          <button
            type="button"
            class="small"
            onClick={() => setDraft({ ...draft, text: withEnding(indented(draft.text), newline) })}
          >
            Indent JSON
          </button>
        )}
        {bytes === null && (
          <span class="badge critical">Each byte needs two hexadecimal digits</span>
        )}
        {draft.format === 'Text' && isJson(original.text) && !isJson(draft.text) && (
          <span class="badge warning">No longer valid JSON</span>
        )}
      </div>
      {conflict}
    </Dialog>
  )
}

/** Falls back to hex if the bytes are not text. */
function draftOf(bytes: Uint8Array, format: Draft['format']): Draft {
  const text = format === 'Text' ? textOf(bytes) : null
  return text === null ? { format: 'Hex', text: toHex(bytes) } : { format, text }
}
