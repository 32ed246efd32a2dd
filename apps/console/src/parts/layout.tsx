/** Shared layout components. */
import type { ComponentChildren } from 'preact'
import type { Key } from '../api.ts'
import { Icon } from './icon.tsx'

export interface Parent {
  children?: ComponentChildren
}

export function Heading({ title, about, children }: Parent & { title: string; about: string }) {
  return (
    <div class="row spread">
      <div>
        <h1>{title}</h1>
        <p class="muted">{about}</p>
      </div>
      <div class="row">{children}</div>
    </div>
  )
}

export function Card({
  title,
  aside,
  children,
}: Parent & { title: ComponentChildren; aside?: ComponentChildren }) {
  return (
    <section class="card">
      <header>
        <h2>{title}</h2>
        <div class="row muted">{aside}</div>
      </header>
      {children}
    </section>
  )
}

export function Notice({
  tone = 'note',
  children,
}: Parent & { tone?: 'note' | 'ok' | 'warning' | 'critical' }) {
  return (
    <div class={`notice ${tone}`} role={tone === 'critical' ? 'alert' : undefined}>
      <Icon name={tone} />
      <div>{children}</div>
    </div>
  )
}

/** A label and value in a description list (`dl`). */
export function Fact({ label, note, children }: Parent & { label: string; note?: string }) {
  return (
    <div>
      <dt>{label}</dt>
      <dd>
        {children}
        {note && <small>{note}</small>}
      </dd>
    </div>
  )
}

/** A horizontal gauge. `share` ranges from 0 to 1. */
export function Meter({ share, tone = 'accent' }: { share: number; tone?: string }) {
  return (
    <span class={`meter ${tone}`}>
      <span style={{ width: `${Math.min(100 * share, 100)}%` }} />
    </span>
  )
}

/** A table with text columns followed by numeric columns. */
export function Table({
  texts,
  numbers = [],
  children,
}: Parent & { texts: readonly string[]; numbers?: readonly string[] }) {
  return (
    <div class="scrolls" tabIndex={0}>
      <table>
        <thead>
          <tr>
            {texts.map((text) => (
              <th>{text}</th>
            ))}
            {numbers.map((text) => (
              <th class="number">{text}</th>
            ))}
          </tr>
        </thead>
        <tbody>{children}</tbody>
      </table>
    </div>
  )
}

export function Choice<Option extends string>(props: {
  label: string
  options: readonly Option[]
  value: Option
  onChange: (option: Option) => void
}) {
  return (
    <div class="choice" role="group" aria-label={props.label}>
      {props.options.map((option) => (
        <button
          type="button"
          aria-pressed={option === props.value}
          onClick={() => props.onChange(option)}
        >
          {option}
        </button>
      ))}
    </div>
  )
}

/** Renders text with a badge, such as `\r`, for each ASCII control character except tab. */
export function VisibleText({ text }: { text: string }) {
  return text
    .split(/([^\t -\uffff])/)
    .map((part, at) =>
      at % 2 === 0 ? part : <span class="badge">{JSON.stringify(part).slice(1, -1)}</span>,
    )
}

/** Renders a key as breadcrumbs. */
export function Path({ path, hrefOf }: { path: Key; hrefOf: (prefix: Key) => string }) {
  if (path === '') return <>All keys</>
  const parts = path.split(/(?<=.\/)/)
  return (
    <span class="path">
      <a href={hrefOf('')}>All keys</a>
      <Icon name="chevron" />
      <span class="key">
        {parts.slice(0, -1).map((part, at) => (
          <a href={hrefOf(parts.slice(0, at + 1).join(''))}>{part}</a>
        ))}
        {parts.at(-1)}
      </span>
    </span>
  )
}
