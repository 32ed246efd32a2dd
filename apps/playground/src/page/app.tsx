import { theme, toggleTheme } from '@coracle/console/theme'
import { Actions } from './actions.tsx'
import { Cluster } from './cluster.tsx'
import { Controls } from './controls.tsx'
import { Logs } from './logs.tsx'
import { Narration, Storyboard } from './narration.tsx'
import { Notes } from './notes.tsx'
import { files, place, problem, stepMs } from './player.ts'

/** Injected at build time. */
declare const MANUAL_URL: string | null

export function App() {
  const { story } = place.value.timeline
  return (
    <>
      <header class="top">
        <h1 class="row">
          <img src="icon.svg" alt="Coracle" width="26" height="26" /> Raft playground
        </h1>
        <nav aria-label="Stories">
          {files.map(({ name, title }) => (
            <a key={name} href={`#story=${name}`} aria-current={name === story.name && 'page'}>
              {title}
            </a>
          ))}
        </nav>
        {MANUAL_URL !== null && <a href={MANUAL_URL}>Manual</a>}
        <button class="quiet" onClick={toggleTheme}>
          {theme.value === 'dark' ? 'Light' : 'Dark'}
        </button>
      </header>
      <main style={{ '--step': `${stepMs.value}ms` }}>
        {problem.value !== null && (
          <p class="notice critical" role="alert">
            {problem.value}
          </p>
        )}
        <Narration />
        <div class="stage" key={story.name}>
          <section class="card cluster" aria-label="Cluster">
            <Cluster />
            <Actions />
          </section>
          <div class="side">
            <Logs />
            <Notes />
          </div>
        </div>
        <Controls />
        <Storyboard />
      </main>
    </>
  )
}
