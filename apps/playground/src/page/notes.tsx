import { notesOf } from '../explain/notes.ts'
import { frame, frameBefore, place } from './player.ts'

export function Notes() {
  const notes = place.value.at === 0 ? [] : notesOf(frame.value, frameBefore.value)
  // The count shows that the list continues, where scrollbars are hidden.
  const count = notes.filter(({ rule }) => rule !== null).length
  return (
    <section class="card notes" aria-label="Rules">
      <header>
        <h2>Rules in this step ({count})</h2>
        <span class="muted">
          section of the paper or thesis · file in <code>raft-core/src</code>
        </span>
      </header>
      <ul class="scrolls" tabIndex={0}>
        {notes.length === 0 && <li class="muted">The rules applied in each step appear here.</li>}
        {notes.map(({ rule, facts }) => (
          <li key={rule?.text}>
            {rule !== null && (
              <div class="row">
                <h3>{rule.text}</h3>
                <span class="badge accent">{rule.section}</span>
                <code>{rule.file}</code>
              </div>
            )}
            <p class={rule === null ? 'fault' : 'muted'}>{facts.join(' · ')}</p>
          </li>
        ))}
      </ul>
    </section>
  )
}
