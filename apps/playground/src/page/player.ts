/** Player state: the current timeline, frame and playback status. */
import { batch, computed, effect, signal } from '@preact/signals'
import { addressOf, placeOf } from '../run/address.ts'
import { type Chapter, FREE_PLAY, type StoryFile } from '../run/story.ts'

/** Injected at build time. */
declare const STORY_FILES: readonly StoryFile[]

const STEP_MS = 900
/** Length of the pause at the end of a chapter, in steps. */
const CHAPTER_REST = 4
/** Throttle interval for URL updates, which browsers rate-limit. */
const ADDRESS_MS = 400

export const files = [FREE_PLAY, ...STORY_FILES]
export const place = signal(placeOf('', files))
export const speed = signal(1)
export const problem = signal<string | null>(null)
export const selectedId = signal('S1')
/** The frame at which playback stops. */
const goal = signal(0)

export const isPlaying = computed(() => place.value.at < goal.value)
export const stepMs = computed(() => STEP_MS / speed.value)
export const frame = computed(() => place.value.timeline.frame(place.value.at))
/** The frames up to and including the current frame. */
export const past = computed(() => place.value.timeline.frames.slice(0, place.value.at + 1))
export const frameBefore = computed(() =>
  place.value.timeline.frame(Math.max(0, place.value.at - 1)),
)
export const selected = computed(
  () => frame.value.nodes.find(({ id }) => id === selectedId.value) ?? frame.value.nodes[0],
)
/**
 * The current chapter of the guided tour, or undefined once the user has deviated from the tour.
 */
export const chapter = computed((): Chapter | undefined => {
  const { timeline, at } = place.value
  return at > timeline.fork ? undefined : timeline.story.chapters.find(({ end }) => at <= end)
})

function pause(): void {
  goal.value = 0
}

export function playTo(end: number): void {
  batch(() => {
    problem.value = null
    goal.value = end
    stepForward()
  })
}

/**
 * Toggles playback. A guided tour stops at its last frame, whereas an interactive run continues
 * until paused.
 */
export function togglePlaying(): void {
  const { timeline, at } = place.value
  if (isPlaying.value) pause()
  else playTo(timeline.moves.length === 0 && at < timeline.end ? timeline.end : Infinity)
}

export function seek(at: number): void {
  batch(() => {
    pause()
    problem.value = null
    place.value = { ...place.value, at: Math.max(0, at) }
  })
}

function stepForward(): void {
  const { timeline, at } = place.value
  if (at < timeline.end) place.value = { timeline, at: at + 1 }
  else act('advance')
}

/** Applies a user action at the current frame and discards all later frames. */
export function act(move: string): void {
  attempt('That action is not possible', () => {
    const { timeline, at } = place.value
    if (isPlaying.value && move !== 'advance') goal.value = Infinity
    place.value = { timeline: timeline.branch(at, move), at: at + 1 }
  })
}

function attempt(failure: string, action: () => void): void {
  batch(() => {
    try {
      action()
      problem.value = null
    } catch (error) {
      pause()
      problem.value = `${failure}: ${(error as Error).message}.`
    }
  })
}

function openAddress(): void {
  attempt('This link cannot be replayed', () => {
    pause()
    place.value = placeOf(location.hash, files)
  })
}

/** Loads the run from the URL fragment and keeps the URL in sync with the player. */
export function followAddress(): void {
  openAddress()
  addEventListener('hashchange', openAddress)
  let writtenAt = -Infinity
  effect(() => {
    // Leave an invalid URL unchanged so that the user can correct it.
    if (problem.value !== null) return undefined
    const address = addressOf(place.value)
    const { hash } = location
    return after(writtenAt + ADDRESS_MS - performance.now(), () => {
      writtenAt = performance.now()
      // Skip the update if the user just navigated and the `hashchange` event is still pending.
      if (location.hash === hash) history.replaceState(null, '', address)
    })
  })
}

function after(delayMs: number, action: () => void): () => void {
  const timer = setTimeout(action, delayMs)
  return () => clearTimeout(timer)
}

effect(() => {
  if (!isPlaying.value) return undefined
  const rests = chapter.value?.end === place.value.at
  return after(stepMs.value * (rests ? CHAPTER_REST : 1), stepForward)
})
