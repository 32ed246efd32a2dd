/**
 * Restricts a client to a key prefix. Keys are translated at the codec boundary, so all calls,
 * including raw calls, use unprefixed keys.
 */
import { enumOf, fieldsOf } from '@coracle/etcd-protocol/internal'
import { endOfPrefix, ZERO } from '../key-order.ts'

/**
 * Translates the keys in a message without mutating it. `type` is a name such as
 * `etcdserverpb.PutRequest`.
 */
export interface Namespace {
  /** Prepends the prefix to all keys. Throws a TypeError if the request cannot be namespaced. */
  qualify<Message extends object>(type: string, request: Message): Message
  /** Strips the prefix from all keys. */
  stripPrefix<Message extends object>(type: string, response: Message): Message
}

/** Message fields that contain keys. */
interface KeyFields {
  readonly key?: Uint8Array
  readonly range_end?: Uint8Array
  readonly name?: Uint8Array
  readonly keys?: readonly Uint8Array[]
}

/** Field rewrite rules, keyed by message type. */
type Rules = Readonly<Record<string, (message: KeyFields) => KeyFields>>

const NONE = new Uint8Array()

export const WHOLE_KEY_SPACE: Namespace = {
  qualify: (_, request) => request,
  stripPrefix: (_, response) => response,
}

export function namespace(prefix: Uint8Array): Namespace {
  const [requests, responses] = [requestRules(prefix), responseRules(prefix)]
  return {
    qualify: (type, request) => translate(type, request, requests),
    stripPrefix: (type, response) => translate(type, response, responses),
  }
}

function requestRules(prefix: Uint8Array): Rules {
  const qualify = (key: Uint8Array | undefined): Uint8Array => Buffer.concat([prefix, key ?? NONE])
  // Leave an empty key unprefixed, so that the server still rejects it.
  const single = ({ key }: KeyFields): KeyFields => (key?.length ? { key: qualify(key) } : {})
  const range = ({ key, range_end: end }: KeyFields): KeyFields => {
    if (!end?.length) return single({ key: key ?? NONE })
    const isOpenEnded = Buffer.compare(end, ZERO) === 0
    return {
      key: qualify(key?.length ? key : ZERO),
      range_end: isOpenEnded ? endOfPrefix(prefix) : qualify(end),
    }
  }
  const named = ({ name }: KeyFields): KeyFields => ({ name: qualify(name) })
  return {
    'etcdserverpb.PutRequest': single,
    'etcdserverpb.RangeRequest': range,
    'etcdserverpb.DeleteRangeRequest': range,
    'etcdserverpb.Compare': range,
    // Watches accept an empty key and treat it as the smallest key.
    'etcdserverpb.WatchCreateRequest': ({ key, range_end = NONE }) =>
      range({ key: key?.length ? key : ZERO, range_end }),
    'v3lockpb.LockRequest': named,
    'v3lockpb.UnlockRequest': single,
    'v3electionpb.CampaignRequest': named,
    'v3electionpb.LeaderRequest': named,
    'v3electionpb.LeaderKey': (leader) => ({ ...named(leader), ...single(leader) }),
    // Roles are global, so "all keys" in a permission would be ambiguous inside a namespace.
    'etcdserverpb.AuthRoleGetRequest': refuse,
    'etcdserverpb.AuthRoleGrantPermissionRequest': refuse,
    'etcdserverpb.AuthRoleRevokePermissionRequest': refuse,
    'coracle.PrefixRequest': refuse,
    'coracle.VersionsRequest': refuse,
    'coracle.InspectMemberRequest': refuse,
  }
}

function responseRules(prefix: Uint8Array): Rules {
  const stripPrefix = (key: Uint8Array = NONE): Uint8Array => key.subarray(prefix.length)
  const isInside = (key: Uint8Array): boolean =>
    key.length > prefix.length && Buffer.compare(key.subarray(0, prefix.length), prefix) === 0
  return {
    'mvccpb.KeyValue': ({ key }) => ({ key: stripPrefix(key) }),
    'v3lockpb.LockResponse': ({ key }) => ({ key: stripPrefix(key) }),
    'v3electionpb.LeaderKey': ({ name, key }) => ({
      name: stripPrefix(name),
      key: stripPrefix(key),
    }),
    // Omit attached keys that are outside the namespace.
    'etcdserverpb.LeaseTimeToLiveResponse': ({ keys = [] }) => ({
      keys: keys.filter(isInside).map((key) => stripPrefix(key)),
    }),
  }
}

function refuse(): never {
  throw new TypeError('this call applies to the entire keyspace: use a client without a namespace')
}

/** Applies the rules recursively, including to nested transactions. */
function translate<Message extends object>(type: string, message: Message, rules: Rules): Message {
  // Preserve the prototype, which supplies default values for absent fields.
  const copy = Object.assign(Object.create(Object.getPrototypeOf(message) as object), message)
  for (const field of fieldsOf(type)) {
    const value = copy[field.name] as object | null | undefined
    if (!value || !field.type.includes('.') || enumOf(field.type) !== null) continue
    copy[field.name] = Array.isArray(value)
      ? value.map((each: object) => translate(field.type, each, rules))
      : translate(field.type, value, rules)
  }
  return Object.assign(copy, rules[type]?.(message)) as Message
}
