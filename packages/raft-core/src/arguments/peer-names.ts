import { checkOptionNames } from '../option-names.ts'

const ADD_LEARNER = "add a learner with changeMembership([{ type: 'add-learner', peer }])"
const ADVICE = {
  learner: ADD_LEARNER,
  isLearner: ADD_LEARNER,
  signal: 'pass it in the options of the call',
}

/** Rejects other names in a peer. If `learner` were ignored, for example, the peer would become a voter. */
export function checkPeerNames(name: string, peer: object): void {
  checkOptionNames(name, peer, ['id', 'address'], { advice: ADVICE })
}
