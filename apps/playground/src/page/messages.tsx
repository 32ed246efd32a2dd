import type { Message } from '@coracle/raft-core'
import { describeMessage } from '@coracle/simulator/internal'
import { colourOf, labelOfMessage } from '../explain/labels.ts'
import { drop } from '../run/moves.ts'
import { act, frame, frameBefore, place } from './player.ts'
import { pressable } from './pressable.ts'
import { between, pixels, seatOf } from './ring.ts'

type Phase = 'sent' | 'waiting' | 'delivered' | 'lost'

/** Renders the messages that were delivered or lost in this step, or are still in flight. */
export function Messages() {
  const { events, inFlight, move } = frame.value
  const ended = (type: 'message-delivered' | 'message-lost'): Message[] =>
    events.flatMap((event) => (event.type === type ? [event.message] : []))
  // Compare by content, because a replay creates new message objects.
  const waiting = new Set(
    ['advance', 'deliver'].includes(move) ? [] : frameBefore.value.inFlight.map(describeMessage),
  )
  const resting = [...inFlight, ...ended('message-lost')]
  return (
    <g key={place.value.at}>
      {ended('message-delivered').map((message, at, all) => (
        <Packet key={at} message={message} among={all} phase="delivered" />
      ))}
      {ended('message-lost').map((message, at) => (
        <Packet key={at} message={message} among={resting} phase="lost" />
      ))}
      {inFlight.map((message, at) => (
        <Packet
          key={at}
          message={message}
          among={resting}
          phase={waiting.has(describeMessage(message)) ? 'waiting' : 'sent'}
        />
      ))}
    </g>
  )
}

function Packet({
  message,
  among,
  phase,
}: {
  message: Message
  among: readonly Message[]
  phase: Phase
}) {
  const { nodes } = frame.value
  const [from, to] = [seatOf(message.from, nodes), seatOf(message.to, nodes)]
  const lane = among.filter((other) => other.from === message.from && other.to === message.to)
  const share = 0.72 - (0.6 * (lane.indexOf(message) + 0.5)) / (lane.length + 0.8)
  const rest = between(from, to, { share, aside: 14 })
  const label = labelOfMessage(message)
  const width = 16 + 7 * label.length
  const entry = message.type === 'append-entries' ? message.entries.at(-1) : undefined
  const flies = phase === 'sent' || phase === 'waiting'
  const angle = Math.atan2(to.y - from.y, to.x - from.x)
  const edge = Math.min(width / 2 / Math.abs(Math.cos(angle)), 12 / Math.abs(Math.sin(angle)))
  return (
    <g
      class={`packet ${phase}`}
      data-carries={entry !== undefined}
      style={{
        ...colourOf((entry ?? message).term),
        '--from': pixels(from),
        '--to': pixels(to),
        translate: pixels(rest),
      }}
      {...(flies
        ? pressable(`Drop ${label}: ${describeMessage(message)}`, () => act(drop(message)))
        : { 'aria-hidden': true })}
    >
      <title>{describeMessage(message)}</title>
      <path d={`M0 0H${edge + 16}m-6-5l6 5-6 5`} style={{ rotate: `${angle}rad` }} />
      <rect x={-width / 2} y="-11" width={width} height="22" rx={entry === undefined ? 11 : 4} />
      <text>{label}</text>
    </g>
  )
}
