import { useEffect } from 'preact/hooks'
import { Explanation } from './explanation.tsx'
import { isPlaying, place, playTo, seek, speed, togglePlaying } from './player.ts'

const SPEEDS = [0.5, 1, 2, 4, 16]

const back = (): void => seek(place.value.at - 1)
const step = (): void => playTo(place.value.at + 1)

function onKey(event: KeyboardEvent): void {
  const { key, target } = event
  if (event.altKey || event.ctrlKey || event.metaKey) return
  if (target instanceof Element && target.matches('input, select, .scrolls')) return
  if (key === 'ArrowLeft') back()
  else if (key === 'ArrowRight') step()
  else if (key === ' ' && target instanceof Element && target.matches('body, a')) togglePlaying()
  else return
  event.preventDefault()
}

/**
 * Blurs a clicked button so that Space toggles playback instead of pressing it again. Keyboard
 * activation has `detail` 0 and keeps focus.
 */
function releaseFocus({ detail, target }: MouseEvent): void {
  if (detail > 0 && target instanceof Element)
    target.closest<HTMLElement | SVGElement>('button, [role=button]')?.blur()
}

export function Controls() {
  const { timeline, at } = place.value
  useEffect(() => {
    addEventListener('keydown', onKey)
    addEventListener('click', releaseFocus)
    return () => {
      removeEventListener('keydown', onKey)
      removeEventListener('click', releaseFocus)
    }
  }, [])
  return (
    <section class="card controls row" aria-label="Time">
      <Explanation />
      <button title="Left arrow" disabled={at === 0} onClick={back}>
        Back
      </button>
      <button title="Space" class="primary" onClick={togglePlaying}>
        {isPlaying.value ? 'Pause' : 'Play'}
      </button>
      <button title="Right arrow" onClick={step}>
        Step
      </button>
      <input
        type="range"
        aria-label="Step"
        max={timeline.end}
        value={at}
        onInput={(event) => seek(event.currentTarget.valueAsNumber)}
      />
      <span class="muted number">
        step {at} of {timeline.end}
      </span>
      <select
        aria-label="Speed"
        value={speed.value}
        onChange={(event) => (speed.value = Number(event.currentTarget.value))}
      >
        {SPEEDS.map((factor) => (
          <option key={factor} value={factor}>
            {factor}×
          </option>
        ))}
      </select>
    </section>
  )
}
