import { checkString } from '@coracle/raft-core/checks'
import { execute, Run } from './commands.ts'

/** Thrown for an invalid scenario. The message identifies the failing line. */
export class ScenarioError extends Error {
  override readonly name = 'ScenarioError'
}

/**
 * Runs a scenario file and returns the same text with the actual output of each block: the scenario
 * passes if both texts are equal.
 *
 * A file is a list of blocks, separated by empty lines. A block is commands, one per line, a line
 * `----`, and their output, one line per event. `#` starts a comment. `[a] [b] [type]` selects messages
 * by sender, receiver and type; a missing word or `*` matches all.
 *
 * | command | description |
 * |---|---|
 * | `nodes a b c [option=value …]` | starts a cluster with these initial members; `a.option=value` applies only to `a`; `foundsWithMajority=true` gives the paper's rules, in which a majority starts a cluster and `add-voter` is allowed |
 * | `stranger d` | starts an empty node, which waits to be added |
 * | `quietly …` | runs a command without output |
 * | `elect a` | makes `a` the leader, without output |
 * | `campaign a` | `a` starts an election now |
 * | `tick a [n]` | advances `a` by `n` ticks |
 * | `advance [n]` | `n` times: delivers the messages in flight, then ticks every node |
 * | `propose a x=1 …` | the leader `a` appends commands |
 * | `forward a x=1 …` | the follower `a` sends commands to its leader |
 * | `read a n` | `a` requests a read index for the read numbered `n` |
 * | `transfer a b` | the leader `a` transfers its leadership to `b` |
 * | `forget a` | the follower `a` forgets its leader |
 * | `change a [if=n] step id …` | the leader `a` changes the membership, by steps such as `add-learner d`; with `if=n` only if the current membership index is `n` |
 * | `remove a b` | the leader `a` removes `b` as `removeMember` does; unlike `change`, it first checks that the remaining voters have a working quorum |
 * | `pause a n` | the process of `a` stalls for `n` ticks |
 * | `deliver [a] [b] [type]` | delivers messages that are in flight now |
 * | `stabilize` | delivers messages until none is in flight |
 * | `drop [a] [b] [type]` | drops messages that are in flight or held |
 * | `repeat`, `reverse` | duplicates all messages in flight; reverses their order |
 * | `cut a b` | drops everything from `a` to `b` from now on |
 * | `partition a b \| c` | cuts all links between the groups |
 * | `heal` | heals all partitions |
 * | `unreachable a b` | reports to `a` that its messages to `b` are lost |
 * | `down a b …` | reports to `b` and the others that `a` is down |
 * | `hold [a] [b] [type]` | holds messages from `a` to `b` back from now on |
 * | `unhold [a] [b] [type]` | ends the hold |
 * | `release [a] [b] [type]` | ends the hold, and puts the held messages in flight |
 * | `stall a`, `resume a` | stalls or resumes disk writes on `a` |
 * | `stall a machine`, `stall a reads` | stalls the state machine or log reads on `a`; `resume` takes the same arguments |
 * | `write a` | finishes the write in flight on the stalled disk of `a` |
 * | `crash a`, `restart a` | crashes `a`, discarding volatile state; restarts `a` from disk |
 * | `crash a written` | crashes `a` after persisting the in-flight write |
 * | `lose a [n]` | data loss on the disk of `a`: the entries from `n` on, or everything |
 * | `past a t 1 1 4 …` | starts `a` in term `t` with a log of entries of these terms, starting with the bootstrap entry |
 * | `compact a [keep]` | `a` takes a snapshot and compacts its log, except for `keep` entries |
 * | `mail` | prints the messages in flight |
 * | `log a …` | prints terms and indexes of the entries in the logs |
 * | `state a …` | prints the applied commands |
 * | `members a …` | prints the membership that is in effect on each node |
 * | `peers a …` | prints the leader's progress for each peer |
 * | `status a …` | prints role, term, and commit index |
 */
export function runScenario(text: string): string {
  checkString('a scenario', text)
  const run = new Run()
  const output: string[] = []
  let isCommand = true
  for (const [at, line] of text.split('\n').entries()) {
    if (line === '----') {
      output.push(line, ...run.takeLines())
      isCommand = false
    } else if (line.trim() === '') {
      if (isCommand) requireSilence(run, at)
      output.push(line)
      isCommand = true
    } else if (isCommand) {
      executeAt(run, line, at)
      output.push(line)
    }
  }
  return output.join('\n')
}

function executeAt(run: Run, line: string, at: number): void {
  try {
    execute(run, line)
  } catch (error) {
    throw new ScenarioError(`line ${at + 1}: ${(error as Error).message}`, { cause: error })
  }
}

function requireSilence(run: Run, at: number): void {
  const [line] = run.takeLines()
  if (line !== undefined) throw new ScenarioError(`line ${at + 1}: unexpected output "${line}"`)
}
