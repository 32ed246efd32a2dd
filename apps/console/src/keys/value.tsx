import { useMemo, useState } from 'preact/hooks'
import type { Base64 } from '../api.ts'
import { bytes as formatBytes } from '../data/format.ts'
import { Choice } from '../parts/layout.tsx'
import { fromBase64 } from './encodings.ts'
import { type Format, formatsOf, formatted, tokensOf } from './formats.ts'

/** Longer values are truncated until expanded, because they are slow to render. */
const SHOWN_CHARACTERS = 50_000

export function Value({ value }: { value: Base64 }) {
  const [chosen, choose] = useState<Format>()
  const [showsAll, setShowsAll] = useState(false)
  const bytes = useMemo(() => fromBase64(value), [value])
  const formats = useMemo(() => formatsOf(bytes), [bytes])
  const format = formats.find((each) => each === chosen) ?? formats[0]
  const text = useMemo(() => formatted(bytes, format), [bytes, format])
  const start = text.slice(0, SHOWN_CHARACTERS).replace(/\p{Surrogate}$/u, '')
  const shown = useMemo(
    () => (format === 'JSON' || format === 'Protobuf' ? highlighted(start) : start),
    [text, format],
  )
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
        {shown}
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

function highlighted(text: string) {
  return tokensOf(text).map((token, at) => {
    if (at % 2 === 0 || /[:{]$/.test(token)) return token
    return <span class={token.startsWith('"') ? 'string' : 'literal'}>{token}</span>
  })
}
