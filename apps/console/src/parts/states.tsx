/** Loading, empty, permission-denied and error states. */
import type { ComponentChildren } from 'preact'
import type { Grant, Key } from '../api.ts'
import { keyRange } from '../data/format.ts'
import type { Query } from '../data/keep-current.ts'
import { useQuery } from '../data/query.ts'
import type { RequestError } from '../data/request-error.ts'
import { hrefOf } from '../data/route.ts'
import { login } from '../data/session.ts'
import { Icon, type IconName } from './icon.tsx'
import type { Parent } from './layout.tsx'

export function Empty({ icon, title, children }: Parent & { icon: IconName; title: string }) {
  return (
    <div class="empty">
      <Icon name={icon} />
      <strong>{title}</strong>
      {children}
    </div>
  )
}

interface LoadedProps<Data> {
  query: Query<Data>
  children: (data: Data) => ComponentChildren
  /** Help text shown when permission is denied. */
  denied?: ComponentChildren
  /** Fallback content shown when the server does not support the request. */
  unsupported?: ComponentChildren
}

export function Loaded<Data>({
  query: { data, error, isLate },
  children,
  denied,
  unsupported,
}: LoadedProps<Data>) {
  if (data !== undefined)
    return (
      <>
        {error && error.reason !== 'disconnected' && error.reason !== 'unauthenticated' && (
          <p class="stale">This may be out of date: {error.message}</p>
        )}
        {!error && isLate && <p class="stale">This may be out of date: waiting for the server.</p>}
        {children(data)}
      </>
    )
  if (error === undefined || error.reason === 'unauthenticated')
    return (
      <div class="loading" role="status" aria-label="Loading">
        <span />
        <span />
        <span />
      </div>
    )
  if (error.reason === 'denied')
    return (
      <Empty icon="locks" title="Permission denied">
        {denied ?? 'You do not have access to these keys.'}
      </Empty>
    )
  if (error.reason === 'unsupported' && unsupported) return <>{unsupported}</>
  return (
    <Empty icon="warning" title={formatTitle(error)}>
      {error.message}
    </Empty>
  )
}

function formatTitle({ isTemporary, reason }: RequestError): string {
  if (isTemporary) return 'No response, retrying'
  return reason === 'refused' ? 'The request was rejected' : 'The request failed'
}

/** Lists links to the keys and ranges that the user can read. */
export function Grants({ hrefOfPrefix }: { hrefOfPrefix: (prefix: Key) => string }) {
  const { data = [] } = useQuery('grants', { user: login.value?.user ?? null })
  return (
    <>
      <p>You do not have access to all of these keys. {data.length > 0 && 'You may read:'}</p>
      {data.map((grant) => (
        <a
          class="button key"
          href={'prefix' in grant ? hrefOfPrefix(grant.prefix) : hrefOf('keys', grant)}
        >
          {labelOf(grant)}
        </a>
      ))}
    </>
  )
}

function labelOf(grant: Grant): string {
  if ('key' in grant) return grant.key
  return 'prefix' in grant ? grant.prefix : keyRange(grant)
}
