import type { Cell } from '../api.ts'
import { VisibleText } from '../parts/layout.tsx'

const ESCAPE = /\\(?:u[\da-fA-F]{4}|["\\/bfnrt])/g

/** Renders a value preview in a cell. Strings are unquoted, and colour indicates the type. */
export function Json({ text }: { text: string }) {
  if (/^"[^"]/.test(text))
    return (
      <bdi>
        <VisibleText text={unquote(text)} />
      </bdi>
    )
  return <bdi class={/^(?:[[{"]|null$)/.test(text) ? 'nested' : 'literal'}>{text}</bdi>
}

/** Decodes a JSON string that may be truncated. */
function unquote(json: string): string {
  return json
    .replaceAll(/^"|"$/g, '')
    .replaceAll(ESCAPE, (each) => JSON.parse(`"${each}"`) as string)
}

/** Renders a value's fields on one line. */
export function Fields({ cells }: { cells: readonly Cell[] }) {
  if (cells.length === 0) return <Json text="{}" />
  return (
    <>
      {cells.map(([field, text]) => (
        <span class="field">
          {field !== null && <bdi class="muted">{field} </bdi>}
          <Json text={text} />{' '}
        </span>
      ))}
    </>
  )
}
