/** Step-by-step scenario execution for visualisation tools. */
export type { ScenarioEvent } from './commands.ts'
export { type ScenarioStep, type ScenarioStepper, scenarioStepper } from './stepper.ts'
export type { NodeView } from './view.ts'
