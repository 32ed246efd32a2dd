/**
 * Confines a client to the keys below a prefix. Messages are translated just before they are encoded and
 * just after they are decoded, so every call, the raw ones included, works with the short keys alone.
 */
import { enumOf, fieldsOf } from '@coracle/etcd-protocol'
import { endOfPrefix, ZERO } from '../key-order.ts'

/** Translates messages of a type such as `etcdserverpb.PutRequest`. It changes none that it is given. */
export interface Namespace {
  /** Puts the prefix before the keys. Throws a TypeError for a request that cannot be confined. */
  qualify<Message extends object>(type: string, request: Message): Message
  /** Takes the prefix off the keys. */
  shorten<Message extends object>(type: string, response: Message): Message
}

/** The fields of any message that hold keys. */
interface KeyFields {
  readonly key?: Uint8Array
  readonly range_end?: Uint8Array
  readonly name?: Uint8Array
  readonly keys?: readonly Uint8Array[]
}

/** By the type of a message, the fields to replace in it. */
type Rules = Readonly<Record<string, (message: KeyFields) => KeyFields>>

const NONE = new Uint8Array()

export const WHOLE_KEY_SPACE: Namespace = {
  qualify: (_, request) => request,
  shorten: (_, response) => response,
}

export function namespace(prefix: Uint8Array): Namespace {
  const [requests, responses] = [requestRules(prefix), responseRules(prefix)]
  return {
    qualify: (type, request) => translate(type, request, requests),
    shorten: (type, response) => translate(type, response, responses),
  }
}

function requestRules(prefix: Uint8Array): Rules {
  const qualify = (key: Uint8Array | undefined): Uint8Array => Buffer.concat([prefix, key ?? NONE])
  // An empty key stays empty, so that the member refuses it as it does without a namespace.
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
    // For a watch, a member does not refuse the empty key, but takes it for the first of all.
    'etcdserverpb.WatchCreateRequest': ({ key, range_end = NONE }) =>
      range({ key: key?.length ? key : ZERO, range_end }),
    'v3lockpb.LockRequest': named,
    'v3lockpb.UnlockRequest': single,
    'v3electionpb.CampaignRequest': named,
    'v3electionpb.LeaderRequest': named,
    'v3electionpb.LeaderKey': (leader) => ({ ...named(leader), ...single(leader) }),
    // A role applies to all clients, and "all keys" must not mean two things in one permission.
    'etcdserverpb.AuthRoleGetRequest': refuse,
    'etcdserverpb.AuthRoleGrantPermissionRequest': refuse,
    'etcdserverpb.AuthRoleRevokePermissionRequest': refuse,
    'coracle.PrefixRequest': refuse,
    'coracle.VersionsRequest': refuse,
    'coracle.InspectMemberRequest': refuse,
  }
}

function responseRules(prefix: Uint8Array): Rules {
  const shorten = (key: Uint8Array = NONE): Uint8Array => key.subarray(prefix.length)
  const isInside = (key: Uint8Array): boolean =>
    key.length > prefix.length && Buffer.compare(key.subarray(0, prefix.length), prefix) === 0
  return {
    'mvccpb.KeyValue': ({ key }) => ({ key: shorten(key) }),
    'v3lockpb.LockResponse': ({ key }) => ({ key: shorten(key) }),
    'v3electionpb.LeaderKey': ({ name, key }) => ({ name: shorten(name), key: shorten(key) }),
    // Other clients may have attached keys of their own to the lease.
    'etcdserverpb.LeaseTimeToLiveResponse': ({ keys = [] }) => ({
      keys: keys.filter(isInside).map((key) => shorten(key)),
    }),
  }
}

function refuse(): never {
  throw new TypeError('this call concerns the keys of all clients: use one without a namespace')
}

/** Applies the rules to the message and to all that it contains, such as nested transactions. */
function translate<Message extends object>(type: string, message: Message, rules: Rules): Message {
  // A decoded message has the zero values of its absent fields in its prototype.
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
