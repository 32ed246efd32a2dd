import { useMemo, useState } from 'preact/hooks'
import type { Base64 } from '../api.ts'
import { bytes as formatBytes } from '../data/format.ts'
import { Choice } from '../parts/layout.tsx'
import { fromBase64, hexDump, indented, isJson, textOf } from './encodings.ts'

type Format = 'JSON' | 'Text' | 'Hex'

/** More takes a browser noticeably long to lay out, so it is shown on request. */
const SHOWN_CHARACTERS = 50_000

export function Value({ value }: { value: Base64 }) {
  const [chosen, choose] = useState<Format>()
  const [showsAll, setShowsAll] = useState(false)
  const bytes = useMemo(() => fromBase64(value), [value])
  const formats = useMemo(() => formatsOf(bytes), [bytes])
  const format = formats.find((each) => each === chosen) ?? formats[0]
  const text = useMemo(() => formatted(bytes, format), [bytes, format])
  const start = text.slice(0, SHOWN_CHARACTERS)
  return (
    <>
      <div class="row spread">
        <Choice label="Format" options={formats} value={format} onChange={choose} />
        <span class="muted">{formatBytes(bytes.length)}</span>
      </div>
      <pre
        class={format === 'Hex' ? 'listing unwrapped' : 'listing'}
        tabIndex={0}
        role="region"
        aria-label="Value"
      >
        {text === '' && <em class="muted">The value is empty.</em>}
        {format === 'JSON' ? highlighted(start) : start}
        {showsAll && text.slice(start.length)}
      </pre>
      {start !== text && !showsAll && (
        <button type="button" onClick={() => setShowsAll(true)}>
          Show the rest
        </button>
      )}
    </>
  )
}

/** The best first. */
function formatsOf(bytes: Uint8Array): [Format, ...Format[]] {
  const text = textOf(bytes)
  if (text === null) return ['Hex', 'Text']
  return isJson(text) ? ['JSON', 'Text', 'Hex'] : ['Text', 'Hex']
}

export function formatted(bytes: Uint8Array, format = formatsOf(bytes)[0]): string {
  if (format === 'Hex') return hexDump(bytes)
  const text = new TextDecoder().decode(bytes)
  return format === 'JSON' ? indented(text) : text
}

function highlighted(json: string) {
  return json.split(/("[^"\\]*(?:\\.[^"\\]*)*":?|[\w.+-]+)/).map((token, at) => {
    if (at % 2 === 0 || token.endsWith(':')) return token
    return <span class={token.startsWith('"') ? 'string' : 'literal'}>{token}</span>
  })
}
