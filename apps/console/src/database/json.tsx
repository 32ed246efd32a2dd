import type { Cell } from '../api.ts'

/** Renders a value preview in a cell. Strings are unquoted, and colour indicates the type. */
export function Json({ text }: { text: string }) {
  if (/^"[^"]/.test(text)) return <bdi>{text.replace(/^"|"$/g, '')}</bdi>
  return <bdi class={/^(?:[[{"]|null$)/.test(text) ? 'nested' : 'literal'}>{text}</bdi>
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
