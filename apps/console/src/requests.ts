/**
 * Request schemas, which the server uses to validate request bodies. The frontend imports only the
 * inferred types, so this code is not in its bundle.
 */
import * as z from 'zod/mini'

/**
 * Maximum length of an escaped key. Processing longer keys would block the member's event loop for
 * too long.
 */
const MAX_KEY_LENGTH = 65_536
const MAX_NAME_LENGTH = 4_096

const text = (maxLength: number) =>
  z
    .string('must be a string')
    .check(z.maxLength(maxLength, `has more than ${maxLength} characters`))
const object = <Shape extends z.core.$ZodLooseShape>(shape: Shape) =>
  z.object(shape, 'must be an object')

const INTEGER = 'must be a non-negative integer'
const integer = z.int(INTEGER).check(z.nonnegative(INTEGER))
const HEX = 'must be up to 16 hexadecimal digits'
const id = z.string(HEX).check(z.regex(/^[\da-f]{1,16}$/i, HEX))
const BASE64 = 'must be base64'
/** No length check is needed, because the request body size is already limited. */
const base64 = z.string(BASE64).check(z.regex(/^[A-Za-z\d+/]*={0,2}$/, BASE64))
const key = text(MAX_KEY_LENGTH)
const name = text(MAX_NAME_LENGTH)
const range = z.optional(object({ from: z.optional(key), to: z.optional(key) }))
const nothing = object({})
const flag = z.boolean('must be true or false')
/** Requires a quorum, so that the result cannot come from a partitioned member. Default false. */
const isLinearizable = z.optional(flag)
const NAME = 'must be the name of a table, an index or a queue'
const word = name.check(z.regex(/^[\w-]+$/, NAME))
const database = key.check(z.endsWith('/', 'must end with a slash'))
const after = z.optional(key)
const restoration = object({ prefix: key, revision: integer, until: z.optional(integer) })
const deadVerb = z.enum(['retry', 'discard'], 'must be retry or discard')

export const REQUESTS = {
  signIn: object({ user: name, password: name }),
  /** Lists a user's read permissions. Defaults to the user that the console server connects as. */
  grants: object({ user: z.nullable(name) }),
  /**
   * Checks whether a user may write `key`, or any key under `prefix`. Without either, checks for
   * the root role.
   */
  mayWrite: object({ user: z.nullable(name), key: z.optional(key), prefix: z.optional(key) }),

  cluster: nothing,
  moveLeader: object({ id }),
  disarm: object({
    memberId: id,
    type: z.enum(['NOSPACE', 'CORRUPT'], 'must be NOSPACE or CORRUPT'),
  }),
  /**
   * Starts a backup and returns a relative, single-use download URL that expires within seconds.
   */
  backup: nothing,

  children: object({ prefix: key, from: key, range, isLinearizable }),
  /**
   * Streams the keys that change under `prefix`. Change details are sent only for keys under
   * `listed`, so that writes elsewhere cannot fill up the list of recent changes.
   */
  changes: object({ prefix: key, range, listed: key }),
  /** A `revision` of 0 reads the latest value. */
  get: object({ key, revision: integer, isLinearizable }),
  /** Fails with `conflict` unless the key is still at `modRevision`, which is 0 for a new key. */
  put: object({ key, value: base64, modRevision: integer }),
  delete: object({ key, modRevision: integer }),
  previewDelete: object({ prefix: key }),
  /** Fails with `conflict` if a key under the prefix was modified after `revision`. */
  deletePrefix: object({ prefix: key, revision: integer }),

  /** Lists versions up to `revision`, where 0 means the latest revision. */
  history: object({ key, revision: integer, isLinearizable }),
  deletions: object({ prefix: key, isLinearizable }),
  previewRestore: restoration,
  /**
   * Restores keys that existed at `revision` and have since been deleted. With `until`, restores
   * the last value of each key that was deleted after `revision` and no later than `until`.
   */
  restore: restoration,

  /** Finds `@coracle/tables` databases under the prefix. */
  databases: object({ prefix: key }),
  /** Finds the database that contains a key or prefix. */
  enclosingDatabase: object({ key }),
  contents: object({ database }),
  /**
   * Lists rows. `values` contains the unparsed search terms for the leading fields of the primary
   * key or index.
   */
  rows: object({
    database,
    table: word,
    index: z.optional(word),
    values: z.array(name, 'must be a list'),
    reverse: flag,
    after,
  }),
  /** `key` is JSON-encoded. A null `value` deletes the row. See `put` for `modRevision`. */
  putRow: object({ database, table: word, key, value: z.nullable(base64), modRevision: integer }),
  jobs: object({
    database,
    queue: word,
    state: z.enum(['waiting', 'running', 'dead'], 'must be waiting, running or dead'),
    after,
  }),
  changeDeadJob: object({ database, queue: word, verb: deadVerb, id: name }),
  /**
   * Retries or discards the next batch of jobs that were in the dead-letter queue at `revision`.
   */
  changeDeadJobs: object({ database, queue: word, verb: deadVerb, revision: integer, after }),
  cancelJob: object({
    database,
    queue: word,
    id: name,
    dueAt: z.number('must be a number'),
    group: z.optional(key),
  }),

  leases: object({ offset: integer }),
  lease: object({ id }),
  locks: nothing,

  /**
   * Returns storage usage under a prefix. On etcd, this requires reading every value, so the
   * request fails with `unsupported` unless `mayReadValues` is set.
   */
  usage: object({ prefix: key, mayReadValues: flag }),
  activity: nothing,
  /** Returns the write rate of each child prefix for which the server collects statistics. */
  writers: object({ prefix: key }),
}

export type RequestName = keyof typeof REQUESTS
export type RequestOf<Name extends RequestName> = z.infer<(typeof REQUESTS)[Name]>
