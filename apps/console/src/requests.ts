/**
 * The schema of each request of the page. The server checks every body against it. The page imports
 * only the types that follow from it, so its bundle has none of this code.
 */
import * as z from 'zod/mini'

/** Of a key as text. Turning bytes into text costs by the character, and holds up the member. */
const MAX_KEY_LENGTH = 65_536
const MAX_NAME_LENGTH = 4_096

const text = (maxLength: number) =>
  z.string('must be text').check(z.maxLength(maxLength, `has more than ${maxLength} characters`))
const object = <Shape extends z.core.$ZodLooseShape>(shape: Shape) =>
  z.object(shape, 'must be an object')

const WHOLE = 'must be a whole number that is not negative'
const whole = z.int(WHOLE).check(z.nonnegative(WHOLE))
const HEX = 'must be up to 16 hexadecimal digits'
const id = z.string(HEX).check(z.regex(/^[\da-f]{1,16}$/i, HEX))
const BASE64 = 'must be base64'
/** Its length is limited by that of the body. */
const base64 = z.string(BASE64).check(z.regex(/^[A-Za-z\d+/]*={0,2}$/, BASE64))
const key = text(MAX_KEY_LENGTH)
const name = text(MAX_NAME_LENGTH)
const range = z.optional(object({ from: z.optional(key), to: z.optional(key) }))
const nothing = object({})
const flag = z.boolean('must be true or false')
const NAME = 'must be the name of a table, an index or a queue'
const word = name.check(z.regex(/^[\w-]+$/, NAME))
const database = key.check(z.endsWith('/', 'must end with a slash'))
const after = z.optional(key)
const deadVerb = z.enum(['retry', 'discard'], 'must be retry or discard')

export const REQUESTS = {
  signIn: object({ user: name, password: name }),
  /** What a user may read; by default the one that the server connects as. */
  grants: object({ user: z.nullable(name) }),

  cluster: nothing,
  moveLeader: object({ id }),
  disarm: object({ memberId: id, type: z.enum(['NOSPACE', 'CORRUPT'], 'must name an alarm') }),
  /** Starts a backup. The relative URL of the response serves it once, and expires in seconds. */
  backup: nothing,

  children: object({ prefix: key, from: key, range }),
  /** Stays open. `listed` is the prefix whose changes the page lists: busier ones do not crowd them out. */
  changes: object({ prefix: key, range, listed: key }),
  /** `revision` is 0 for the current one. */
  get: object({ key, revision: whole }),
  /** Fails with `conflict` unless the key is still at `modRevision`, which is 0 for a new key. */
  put: object({ key, value: base64, modRevision: whole }),
  delete: object({ key, modRevision: whole }),
  previewDelete: object({ prefix: key }),
  /** Fails with `conflict` if a key below the prefix was written after `revision`. */
  deletePrefix: object({ prefix: key, revision: whole }),

  /** The versions up to `revision`, which is 0 for the current one. */
  history: object({ key, revision: whole }),
  deletions: object({ prefix: key }),
  previewRestore: object({ prefix: key, revision: whole }),
  /** Puts back the keys of `revision` that do not exist now. */
  restore: object({ prefix: key, revision: whole }),

  /** Searches the prefix for databases of tables. */
  databases: object({ prefix: key }),
  /** The database that a key or a prefix lies in. */
  enclosingDatabase: object({ key }),
  contents: object({ database }),
  /** `values` are the first parts of a key or the first fields of the index, as they were typed. */
  rows: object({
    database,
    table: word,
    index: z.optional(word),
    values: z.array(name, 'must be a list'),
    reverse: flag,
    after,
  }),
  /** `key` is JSON, and a `value` of null deletes. `modRevision` is as for `put`. */
  putRow: object({ database, table: word, key, value: z.nullable(base64), modRevision: whole }),
  jobs: object({
    database,
    queue: word,
    state: z.enum(['waiting', 'running', 'dead'], 'must be the state of a job'),
    after,
  }),
  changeDeadJob: object({ database, queue: word, verb: deadVerb, id: name }),
  /** Changes the next of those that were dead at `revision`. */
  changeDeadJobs: object({ database, queue: word, verb: deadVerb, revision: whole, after }),
  cancelJob: object({
    database,
    queue: word,
    id: name,
    dueAt: z.number('must be a number'),
    group: z.optional(key),
  }),

  leases: object({ offset: whole }),
  lease: object({ id }),
  locks: nothing,

  /** etcd has no sizes: it is `unsupported` unless all values may be read. */
  usage: object({ prefix: key, mayReadValues: flag }),
  activity: nothing,
  /** What is written below each child of a prefix, as far as the statistics tell prefixes apart. */
  writers: object({ prefix: key }),
}

export type RequestName = keyof typeof REQUESTS
export type RequestOf<Name extends RequestName> = z.infer<(typeof REQUESTS)[Name]>
