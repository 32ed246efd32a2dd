import type { Message } from '@coracle/raft-core'
import { checkString } from '@coracle/raft-core/checks'
import { execute, Run, type ScenarioEvent } from './commands.ts'
import { ScenarioError } from './runner.ts'
import { type NodeView, viewOf } from './view.ts'

/** An immutable record of a step's events and the resulting cluster state. */
export interface ScenarioStep {
  readonly events: readonly ScenarioEvent[]
  readonly nodes: readonly NodeView[]
  /** In-flight messages, oldest first. Object identity is preserved across steps. */
  readonly inFlight: readonly Message[]
}

/** Executes a scenario deterministically, one step at a time. */
export interface ScenarioStepper {
  /**
   * Executes `runScenario` commands, one per line, then runs all nodes until they are idle. Throws
   * a `ScenarioError` if a command fails; earlier commands are not rolled back.
   */
  step(commands: string): ScenarioStep
}

/** Creates a scenario stepper. The first command must be `nodes`. */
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
        // Discard the unused text output so that it does not accumulate.
        run.takeLines()
      }
    },
  }
}
