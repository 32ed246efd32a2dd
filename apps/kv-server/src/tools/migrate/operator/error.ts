import { OperatorError } from '../../../base/operator-error.ts'

/** A migration cannot continue. The message tells what to do. */
export class MigrationError extends OperatorError {
  override readonly name = 'MigrationError'
}

/** The way out if the new cluster cannot become equal to the old one. */
export const START_AGAIN = 'restore the new one from a new snapshot'
