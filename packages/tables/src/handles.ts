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

/**
 * Lets the compiler infer the definitions when something with the new calls is passed to a function that is generic
 * over a type of release 0.3. The member is protected, so that it is not among the keys, and asks nothing of a fake.
 */
// oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- it is there to be inferred
export declare class MadeFrom<Definition> {
  protected readonly _definition?: Definition | object
}

/** Always `never`. It is from the other branch that the compiler infers the definition of a table or queue. */
type Inferring<Definition> = Definition extends object
  ? never
  : Table & Queue & MadeFrom<Definition>

/** What the body of a transaction gets: its tables and queues by name. */
export type TransactionTables<Tables extends Definitions> = {
  readonly [Name in keyof Tables]: Tables[Name] extends TableDefinition<infer Types>
    ? TableInTransaction<Types> & MadeFrom<Tables[Name]>
    : Tables[Name] extends QueueDefinition<infer Payload, infer Input>
      ? QueueInTransaction<Payload, Input> & MadeFrom<Tables[Name]>
      : never
} & Transaction<Tables>

/** What a query gets: the tables and queues by name, at one revision. */
export type QueryTables<Tables extends Definitions> = View<Tables> & {
  readonly [Name in keyof Tables]: Tables[Name] extends TableDefinition<infer Types>
    ? TableInQuery<Types> & MadeFrom<Tables[Name]>
    : Tables[Name] extends QueueDefinition<infer Payload, unknown>
      ? QueueInQuery<Payload> & MadeFrom<Tables[Name]>
      : never
}

/** The part of {@link TransactionTables} that release 0.3 had: no counts, pages or keys of jobs. */
export type Transaction<Tables extends Definitions> = {
  readonly [Name in keyof Tables]: Tables[Name] extends TableDefinition<infer Types>
    ? Table<Types>
    : Tables[Name] extends QueueDefinition<infer Payload, infer Input>
      ? Queue<Payload, Input>
      : Inferring<Tables[Name]>
}

/** The part of {@link QueryTables} that release 0.3 had. */
export type View<Tables extends Definitions> = {
  readonly [Name in keyof Tables]: Tables[Name] extends TableDefinition<infer Types>
    ? ReadonlyTable<Types>
    : Tables[Name] extends QueueDefinition<infer Payload, unknown>
      ? ReadonlyQueue<Payload>
      : Inferring<Tables[Name]>
}
