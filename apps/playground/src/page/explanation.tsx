import { computed } from '@preact/signals'
import { explainFailures } from '../explain/failures.ts'
import { explainQuorum } from '../explain/quorum.ts'
import { frame, past } from './player.ts'

const text = computed(() =>
  [...explainFailures(past.value), ...explainQuorum(frame.value)]
    .map((sentence) => `${sentence}.`)
    .join(' '),
)

/**
 * Says why an action failed, or why the cluster is blocked. A wide screen shows it above the drawing,
 * and a narrow screen shows it with the playback controls, which stay in view.
 */
export function Explanation() {
  return (
    <p class="explanation" role="status">
      {text.value}
    </p>
  )
}
