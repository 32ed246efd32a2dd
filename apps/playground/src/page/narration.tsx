import { colourOf } from '../explain/labels.ts'
import { addressOf } from '../run/address.ts'
import type { Frame, Story } from '../run/story.ts'
import { Timeline } from '../run/timeline.ts'
import { chapter, files, isPlaying, place, playTo } from './player.ts'

const CUSTOM_RUN = {
  title: 'Your own run',
  text: 'Each step delivers the messages in flight, and advances every clock by one tick. An action at an earlier step discards the later steps. To share this run, copy the URL.',
}

const linkTo = (story: Story, at: number): string =>
  addressOf({ timeline: new Timeline(story), at })

export function Narration() {
  const { chapters } = place.value.timeline.story
  const current = chapter.value ?? CUSTOM_RUN
  return (
    <section class="narration" aria-label="Story">
      <div class="texts" aria-live="polite">
        {[current, ...chapters, CUSTOM_RUN].map(({ title, text }, at) => (
          <div key={at}>
            <h2>{title}</h2>
            <p>{text}</p>
          </div>
        ))}
      </div>
      {chapters.length > 1 && <StoryNavigation />}
    </section>
  )
}

function StoryNavigation() {
  const {
    timeline: { story, fork, moves },
    at,
  } = place.value
  if (moves.length > 0)
    return (
      <a class="button" href={linkTo(story, Math.min(at, fork))}>
        Back to the story
      </a>
    )
  const next = story.chapters.find(({ end }) => end > at)
  if (next !== undefined)
    return (
      <button class={isPlaying.value ? '' : 'primary'} onClick={() => playTo(next.end)}>
        {at === 0 ? 'Begin' : 'Continue'}
      </button>
    )
  const file = files[(files.findIndex(({ name }) => name === story.name) + 1) % files.length]
  return (
    <a class="button primary" href={`#story=${file?.name}`}>
      Next: {file?.title}
    </a>
  )
}

/** Shows the logs at the end of each chapter side by side, as in the Raft paper's figures. */
export function Storyboard() {
  const { story } = place.value.timeline
  if (story.chapters.length === 1) return null
  return (
    <nav class="storyboard" aria-label="Chapters">
      {story.chapters.slice(1).map(({ title, end }) => (
        <a
          key={end}
          class="card"
          href={linkTo(story, end)}
          aria-current={end === chapter.value?.end && 'step'}
        >
          <Thumbnail frame={new Timeline(story).frame(end)} />
          {title}
        </a>
      ))}
    </nav>
  )
}

function Thumbnail({ frame }: { frame: Frame }) {
  return (
    <div class="thumbnail" aria-hidden="true">
      {frame.nodes.map(({ id, role, log, commitIndex }) => (
        <div key={id} class={role}>
          <b>{id}</b>
          {log.map(({ index, term }) => (
            <span
              key={index}
              class="entry"
              data-committed={index <= commitIndex}
              style={colourOf(term)}
            >
              {term}
            </span>
          ))}
        </div>
      ))}
    </div>
  )
}
