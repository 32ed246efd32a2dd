/** Preserves line endings, which a textarea converts to LF. */

const ENDING = /\r\n?|\n/g

export function withEnding(text: string, ending: string): string {
  return text.replaceAll(ENDING, ending)
}

export function endingsOf(text: string): string[] {
  return [...new Set(text.match(ENDING))]
}

/**
 * Applies the latest edit of a textarea to `text`, and leaves all other line endings intact.
 * `inserted` is the pasted or dropped text, if any. Typed line breaks become `newline`.
 */
export function applyEdit(
  text: string,
  { value, selectionEnd }: { value: string; selectionEnd: number },
  { inserted, newline }: { inserted: string; newline: string },
): string {
  const shown = withEnding(text, '\n')
  const normalized = withEnding(inserted, '\n')
  let [head, tail] = [0, 0]
  while (tail < value.length - selectionEnd && shown.at(-1 - tail) === value.at(-1 - tail)) tail++
  const maxHead = Math.min(shown.length, value.length - normalized.length) - tail
  while (head < maxHead && shown[head] === value[head]) head++
  const changed = value.slice(head, value.length - tail)
  return (
    text.slice(0, toOffset(text, head)) +
    (changed === normalized ? inserted : withEnding(changed, newline)) +
    text.slice(toOffset(text, shown.length - tail))
  )
}

/** Returns the part of `text` that is selected in the textarea. */
export function selectedText(
  text: string,
  { selectionStart, selectionEnd }: { selectionStart: number; selectionEnd: number },
): string {
  return text.slice(toOffset(text, selectionStart), toOffset(text, selectionEnd))
}

/** Converts a position in the textarea, where CRLF is one character, to a position in `text`. */
function toOffset(text: string, position: number): number {
  let offset = position
  for (const { index } of text.matchAll(/\r\n/g)) if (index < offset) offset++
  return offset
}
