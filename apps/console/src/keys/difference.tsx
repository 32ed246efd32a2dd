import { structuredPatch } from 'diff'
import { useMemo } from 'preact/hooks'
import type { Base64 } from '../api.ts'
import { Notice, VisibleText } from '../parts/layout.tsx'
import { fromBase64 } from './encodings.ts'
import { formatted } from './formats.ts'
import { Value } from './value.tsx'

/** Diff time is quadratic in the number of changed lines. */
const MAX_CHANGED_LINES = 1_000

/** Shows a line diff of two values, with context. */
export function Difference({ before, after }: { before: Base64; after: Base64 }) {
  const hunks = useMemo(() => {
    const options = { context: 6, maxEditLength: MAX_CHANGED_LINES }
    return structuredPatch('', '', linesOf(before), linesOf(after), '', '', options)?.hunks
  }, [before, after])
  if (hunks === undefined)
    return (
      <>
        <Notice>The diff is too large to display. Showing the new value instead.</Notice>
        <Value value={after} />
      </>
    )
  if (hunks.length === 0)
    return (
      <Notice>
        {before === after ? 'The value is the same.' : 'Only whitespace or the encoding differs.'}
      </Notice>
    )
  return (
    <pre class="listing difference" tabIndex={0} role="region" aria-label="Differences">
      {hunks.map(({ lines, newStart, newLines }) => (
        <>
          <span class="muted">
            lines {newStart}–{newStart + Math.max(newLines - 1, 0)}
          </span>
          {lines.map((line) => {
            const Line = ({ '+': 'ins', '-': 'del' } as const)[line.charAt(0)] ?? 'span'
            return (
              <Line>
                {line[0]} <VisibleText text={line.slice(1)} />
              </Line>
            )
          })}
        </>
      ))}
    </pre>
  )
}

function linesOf(value: Base64): string {
  return value && `${formatted(fromBase64(value))}\n`
}
