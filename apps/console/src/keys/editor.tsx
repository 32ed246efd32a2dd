import { useState } from 'preact/hooks'
import type { Key, Pair } from '../api.ts'
import { RequestError } from '../data/request-error.ts'
import { request } from '../data/request.ts'
import { keysHref } from '../data/route.ts'
import { Dialog } from '../parts/dialog.tsx'
import { Choice, Notice } from '../parts/layout.tsx'
import { Difference } from './difference.tsx'
import { fromBase64, fromHex, indented, isJson, textOf, toBase64, toHex } from './encodings.ts'

interface Draft {
  readonly format: 'Text' | 'Hex'
  readonly text: string
}

/**
 * Edits `pair`, or creates a key that starts with `name`. After a conflict the draft stays, the other
 * change is shown, and saving again replaces exactly that change.
 */
export function Editor({ name, pair }: { name: Key; pair?: Pair }) {
  const [key, setKey] = useState(name)
  const [original] = useState(() => draftOf(fromBase64(pair?.value ?? ''), 'Text'))
  const [draft, setDraft] = useState(original)
  /** Null if the key was deleted meanwhile. */
  const [theirs, setTheirs] = useState<Pair | null>()
  const bytes = draft.format === 'Hex' ? fromHex(draft.text) : new TextEncoder().encode(draft.text)

  const save = async (value: Uint8Array): Promise<void> => {
    const modRevision = (theirs === undefined ? pair : theirs)?.modRevision ?? 0
    try {
      await request('put', { key, value: toBase64(value), modRevision })
      location.hash = keysHref({ key })
    } catch (error) {
      if (pair && RequestError.of(error).reason === 'conflict')
        setTheirs(await request('get', { key, revision: 0 }))
      throw error
    }
  }
  return (
    <Dialog
      title={pair ? 'Edit the value' : 'New key'}
      confirm={theirs === undefined ? 'Save' : 'Save mine anyway'}
      isDestructive={theirs !== undefined}
      action={bytes && (() => save(bytes))}
    >
      {pair ? (
        <p class="key">{key}</p>
      ) : (
        <label>
          Key
          <input
            class="mono"
            required
            spellcheck={false}
            autocapitalize="off"
            value={key}
            onInput={(event) => setKey(event.currentTarget.value)}
          />
        </label>
      )}
      <textarea
        aria-label="New value"
        placeholder="Value"
        rows={theirs ? 6 : 12}
        spellcheck={false}
        value={draft.text}
        onInput={(event) => setDraft({ ...draft, text: event.currentTarget.value })}
      />
      <div class="row">
        <Choice
          label="Format"
          options={['Text', 'Hex']}
          value={draft.format}
          onChange={(format) => bytes && setDraft(draftOf(bytes, format))}
        />
        {isJson(draft.text) && (
          <button
            type="button"
            class="small"
            onClick={() => setDraft({ ...draft, text: indented(draft.text) })}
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
      {theirs === null && <Notice tone="warning">The key was deleted meanwhile.</Notice>}
      {theirs && pair && (
        <>
          <h3>Changed meanwhile, at revision {theirs.modRevision}</h3>
          <Difference before={pair.value} after={theirs.value} />
        </>
      )}
    </Dialog>
  )
}

/** As hex if text would change the bytes: a text area drops carriage returns. */
function draftOf(bytes: Uint8Array, format: Draft['format']): Draft {
  const text = format === 'Text' ? textOf(bytes) : null
  return text === null || text.includes('\r')
    ? { format: 'Hex', text: toHex(bytes) }
    : { format, text }
}
