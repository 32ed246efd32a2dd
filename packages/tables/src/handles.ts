/**
 * The types of the argument passed to transaction and query callbacks. `Transaction` and `View`
 * must not change, because users implement them in mocks.
 */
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
 * A phantom type from which TypeScript can infer the table definitions. It lets a generic function
 * that takes `Transaction<T>` infer `T` from a `TransactionTables<T>` argument. The property is
 * protected, so it does not affect `keyof` or mocks.
 */
// oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- needed for type inference
export declare class MadeFrom<Definition> {
  protected readonly _definition?: Definition | object
}

/**
 * A helper that lets TypeScript infer `Definition` in generic functions. It always evaluates to
 * `never`, but the compiler uses both branches of a conditional type for inference.
 */
type Inferring<Definition> = Definition extends object
  ? never
  : Table & Queue & MadeFrom<Definition>

/** The argument of a transaction callback: tables and queues by name. */
export type TransactionTables<Tables extends Definitions> = {
  readonly [Name in keyof Tables]: Tables[Name] extends TableDefinition<infer Types>
    ? TableInTransaction<Types> & MadeFrom<Tables[Name]>
    : Tables[Name] extends QueueDefinition<infer Payload, infer Input>
      ? QueueInTransaction<Payload, Input> & MadeFrom<Tables[Name]>
      : never
} & Transaction<Tables>

/** The argument of a query callback: a read-only snapshot of the tables and queues. */
export type QueryTables<Tables extends Definitions> = View<Tables> & {
  readonly [Name in keyof Tables]: Tables[Name] extends TableDefinition<infer Types>
    ? TableInQuery<Types> & MadeFrom<Tables[Name]>
    : Tables[Name] extends QueueDefinition<infer Payload, unknown>
      ? QueueInQuery<Payload> & MadeFrom<Tables[Name]>
      : never
}

/**
 * The subset of {@link TransactionTables} available in release 0.3, without counts, pagination or
 * job keys.
 */
export type Transaction<Tables extends Definitions> = {
  readonly [Name in keyof Tables]: Tables[Name] extends TableDefinition<infer Types>
    ? Table<Types>
    : Tables[Name] extends QueueDefinition<infer Payload, infer Input>
      ? Queue<Payload, Input>
      : Inferring<Tables[Name]>
}

/** The subset of {@link QueryTables} available in release 0.3. */
export type View<Tables extends Definitions> = {
  readonly [Name in keyof Tables]: Tables[Name] extends TableDefinition<infer Types>
    ? ReadonlyTable<Types>
    : Tables[Name] extends QueueDefinition<infer Payload, unknown>
      ? ReadonlyQueue<Payload>
      : Inferring<Tables[Name]>
}
