import type { Message } from '@coracle/raft-core'
import { checkString } from '@coracle/raft-core/checks'
import { execute, Run, type ScenarioEvent } from './commands.ts'
import { ScenarioError } from './runner.ts'
import { type NodeView, viewOf } from './view.ts'

/** What happened in a step, and the cluster after it. Later steps do not change it. */
export interface ScenarioStep {
  readonly events: readonly ScenarioEvent[]
  readonly nodes: readonly NodeView[]
  /** Oldest first. A message is the same object in every step. */
  readonly inFlight: readonly Message[]
}

/** A scenario in progress. The same commands always lead to the same steps. */
export interface ScenarioStepper {
  /**
   * Runs commands of `runScenario`, one per line, then every node until it is idle. Throws a
   * `ScenarioError` if a command cannot run; the commands before it have run.
   */
  step(commands: string): ScenarioStep
}

/** Starts a scenario. Its first command is `nodes`. */
export function scenarioStepper(): ScenarioStepper {
  const events: ScenarioEvent[] = []
  const run = new Run((event) => events.push(event))
  return {
    step(commands) {
      checkString('commands', commands)
      try {
        for (const line of commands.split('\n')) execute(run, line)
        const { cluster } = run
        const inFlight = cluster.mail
        const nodes = [...cluster.nodes.values()].map((node) => viewOf(node, cluster))
        return { events: events.splice(0), nodes, inFlight }
      } catch (error) {
        throw new ScenarioError(`${commands}: ${(error as Error).message}`, { cause: error })
      } finally {
        // The events stand for the printed output, which would only pile up.
        run.takeLines()
      }
    },
  }
}
