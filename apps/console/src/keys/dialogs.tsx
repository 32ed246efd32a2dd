/** Dialogs for deleting and restoring keys, with a preview of the affected data. */
import { useState } from 'preact/hooks'
import type { Key, Pair, Preview, RequestOf } from '../api.ts'
import { counted, number } from '../data/format.ts'
import { useQuery } from '../data/query.ts'
import { request } from '../data/request.ts'
import { Dialog } from '../parts/dialog.tsx'
import { Loaded } from '../parts/states.tsx'
import { DatabaseWarning } from './database-warning.tsx'
import { Difference } from './difference.tsx'
import { LeaseWarning } from './lease-warning.tsx'
import { Value } from './value.tsx'

export function DeleteKeyDialog({ name, pair: { modRevision, value } }: { name: Key; pair: Pair }) {
  return (
    <Dialog
      title="Delete this key?"
      confirm="Delete"
      isDestructive
      action={() => request('delete', { key: name, modRevision })}
    >
      <p class="key">{name}</p>
      <DatabaseWarning name={name} />
      <Value value={value} />
    </Dialog>
  )
}

export function RestoreVersionDialog({
  name,
  version,
  current,
}: {
  name: Key
  version: Pair
  current: Pair | null
}) {
  const put = { key: name, value: version.value, modRevision: current?.modRevision ?? 0 }
  return (
    <Dialog
      title={`Restore the value from revision ${version.modRevision}?`}
      confirm="Restore"
      action={() => request('put', put)}
    >
      <p class="key">{name}</p>
      <DatabaseWarning name={name} />
      <Difference before={current?.value ?? ''} after={version.value} />
      <LeaseWarning original={version} current={current} />
    </Dialog>
  )
}

export function DeletePrefixDialog({ prefix }: { prefix: Key }) {
  const query = useQuery('previewDelete', { prefix })
  const { count = 0, revision = 0 } = query.data ?? {}
  return (
    <Dialog
      title="Delete all keys with this prefix?"
      confirm={`Delete ${counted(count, 'key')}`}
      isDestructive
      action={count > 0 ? () => request('deletePrefix', { prefix, revision }) : null}
    >
      <p class="key">{prefix}</p>
      <DatabaseWarning name={prefix} />
      <Loaded query={query}>
        {(preview) => (
          <>
            <AffectedKeys {...preview} />
            <p class="muted">
              They can be restored from revision {revision} until it is compacted.
            </p>
          </>
        )}
      </Loaded>
    </Dialog>
  )
}

export function RestoreDialog(props: RequestOf<'restore'>) {
  const { prefix, until } = props
  const [revision, setRevision] = useState(props.revision)
  const query = useQuery('previewRestore', { prefix, revision, until })
  const count = query.data?.count ?? 0
  return (
    <Dialog
      title="Restore deleted keys?"
      confirm={`Restore ${counted(count, 'key')}`}
      action={count > 0 ? () => request('restore', { prefix, revision, until }) : null}
      outcomes={{ unknown: 'Some keys may have been restored without confirmation.' }}
    >
      <p class="key">{prefix || 'All keys'}</p>
      <DatabaseWarning name={prefix} />
      {until !== undefined ? (
        <p>Each key gets the last value that it had.</p>
      ) : (
        <label>
          As they were at revision
          <input
            type="number"
            min={1}
            required
            value={revision || ''}
            onInput={(event) => setRevision(Number(event.currentTarget.value))}
          />
        </label>
      )}
      <Loaded query={query}>{(preview) => <AffectedKeys {...preview} />}</Loaded>
      <p class="muted">
        Existing keys are not changed. Deleted keys are restored without their leases.
      </p>
    </Dialog>
  )
}

function AffectedKeys({ keys, count }: Preview) {
  const rest = count > keys.length ? [`… and ${number(count - keys.length)} more`] : []
  return (
    <pre class="listing" tabIndex={0}>
      {[...keys, ...rest].join('\n') || 'No keys.'}
    </pre>
  )
}
