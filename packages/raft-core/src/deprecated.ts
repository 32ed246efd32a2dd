/** Deprecated aliases, kept for backward compatibility. */
export {
  /** @deprecated Use `describeEvent`. */ describeEvent as narrate,
  /** @deprecated Use `formatMembership`. */ formatMembership as tellMembership,
  /** @deprecated Use `formatPosition`. */ formatPosition as tellPosition,
} from './describe-event.ts'
export {
  /** @deprecated Use `Reconnector`. */ Reconnector as Calling,
} from './transport/reconnector.ts'
