/** The types of the argument passed to transaction and query callbacks. */
import type { Definitions } from './options.ts'
import type { QueueDefinition, QueueInQuery, QueueInTransaction } from './queues/definition.ts'
import type { TableDefinition, TableInQuery, TableInTransaction } from './tables/definition.ts'

/** The argument of a transaction callback: tables and queues by name. */
export type TransactionTables<Tables extends Definitions> = {
  readonly [Name in keyof Tables]: Tables[Name] extends TableDefinition<infer Types>
    ? TableInTransaction<Types>
    : Tables[Name] extends QueueDefinition<infer Payload, infer Input>
      ? QueueInTransaction<Payload, Input>
      : never
}

/** The argument of a query callback: a read-only snapshot of the tables and queues. */
export type QueryTables<Tables extends Definitions> = {
  readonly [Name in keyof Tables]: Tables[Name] extends TableDefinition<infer Types>
    ? TableInQuery<Types>
    : Tables[Name] extends QueueDefinition<infer Payload, unknown>
      ? QueueInQuery<Payload>
      : never
}
