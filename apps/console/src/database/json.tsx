import type { Cell } from '../api.ts'

/** The beginning of a value in a cell. A string goes without its quotes, so its type shows in the colour. */
export function Json({ text }: { text: string }) {
  if (/^"[^"]/.test(text)) return <bdi>{text.replace(/^"|"$/g, '')}</bdi>
  return <bdi class={/^(?:[[{"]|null$)/.test(text) ? 'nested' : 'literal'}>{text}</bdi>
}

/** The cells of a value in one line. */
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
