import { OperatorError } from '../../../base/operator-error.ts'

/** A fatal migration error. The message includes recovery steps. */
export class MigrationError extends OperatorError {
  override readonly name = 'MigrationError'
}

/** Recovery advice for a target that can no longer be synchronised with the source. */
export const START_AGAIN = 'restore the new cluster from a new snapshot of the old cluster'
