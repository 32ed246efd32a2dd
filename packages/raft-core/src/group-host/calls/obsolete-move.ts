import { RaftError } from '../../errors.ts'

/** A move was rejected because its group has ended, or the application has chosen other members. */
export class ObsoleteMoveError extends RaftError {
  constructor(message: string) {
    super('MEMBERSHIP_CHANGE_REFUSED', message)
  }
}
