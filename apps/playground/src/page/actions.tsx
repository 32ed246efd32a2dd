import {
  addLearner,
  campaign,
  changeSides,
  crashOrRestart,
  heal,
  promote,
  propose,
  removeMember,
} from '../run/moves.ts'
import { act, frame, past, selected } from './player.ts'

const NEEDS_LEADER = 'Only a leader can change the membership'

export function Actions() {
  const node = selected.value
  if (node === undefined) return null
  return (
    <footer class="row spread">
      <div class="row" role="group" aria-label={`Actions on ${node.id}`}>
        <span class="badge accent">{node.id}</span>
        <Action label="Propose" move={propose(node, past.value)} />
        <Action
          label={node.role === 'down' ? 'Restart' : 'Crash'}
          widest="Restart"
          move={crashOrRestart(node)}
        />
        {node.membership.learners.includes(node.id) ? (
          <Action
            label="Promote"
            widest="Campaign"
            hint={NEEDS_LEADER}
            move={promote(node, frame.value)}
          />
        ) : (
          <Action label="Campaign" move={campaign(node)} />
        )}
        <Action
          label={node.cutFrom.length > 0 ? 'Switch side' : 'Partition'}
          widest="Switch side"
          move={changeSides(node, frame.value)}
        />
        <Action label="Remove" hint={NEEDS_LEADER} move={removeMember(node, frame.value)} />
      </div>
      <div class="row">
        <Action label="Heal" move={heal(frame.value)} />
        <Action label="Add learner" hint={NEEDS_LEADER} move={addLearner(frame.value)} />
      </div>
    </footer>
  )
}

interface ActionProps {
  readonly label: string
  /** The longest label that this position can have. Its width is reserved, so that no button moves. */
  readonly widest?: string
  readonly move: string | null
  readonly hint?: string
}

function Action({ label, widest, move, hint }: ActionProps) {
  return (
    <button
      title={hint}
      data-widest={widest}
      disabled={move === null}
      onClick={() => move !== null && act(move)}
    >
      {label}
    </button>
  )
}
