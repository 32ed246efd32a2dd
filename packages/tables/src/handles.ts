/** The types of what a body gets. Those of release 0.3 stay as they were, since users have fakes of them. */
import type { Definitions } from './options.ts'
import type {
  Queue,
  QueueDefinition,
  QueueInQuery,
  QueueInTransaction,
  ReadonlyQueue,
} from './queues/definition.ts'
import type {
  ReadonlyTable,
  Table,
  TableDefinition,
  TableInQuery,
  TableInTransaction,
} from './tables/definition.ts'

/** What the body of a transaction gets: its tables and queues by name. */
export type TransactionTables<Tables extends Definitions> = {
  readonly [Name in keyof Tables]: Tables[Name] extends TableDefinition<infer Types>
    ? TableInTransaction<Types>
    : Tables[Name] extends QueueDefinition<infer Payload, infer Input>
      ? QueueInTransaction<Payload, Input>
      : never
} & Transaction<Tables>

/** What a query gets: the tables and queues by name, at one revision. */
export type QueryTables<Tables extends Definitions> = View<Tables> & {
  readonly [Name in keyof Tables]: Tables[Name] extends TableDefinition<infer Types>
    ? TableInQuery<Types>
    : Tables[Name] extends QueueDefinition<infer Payload, unknown>
      ? QueueInQuery<Payload>
      : never
}

/** The part of {@link TransactionTables} that release 0.3 had: no counts, pages or keys of jobs. */
export type Transaction<Tables extends Definitions> = {
  readonly [Name in keyof Tables]: Tables[Name] extends TableDefinition<infer Types>
    ? Table<Types>
    : Tables[Name] extends QueueDefinition<infer Payload, infer Input>
      ? Queue<Payload, Input>
      : never
}

/** The part of {@link QueryTables} that release 0.3 had. */
export type View<Tables extends Definitions> = {
  readonly [Name in keyof Tables]: Tables[Name] extends TableDefinition<infer Types>
    ? ReadonlyTable<Types>
    : Tables[Name] extends QueueDefinition<infer Payload, unknown>
      ? ReadonlyQueue<Payload>
      : never
}
