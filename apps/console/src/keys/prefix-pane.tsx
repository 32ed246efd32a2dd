import type { Change, Deletion, Deletions, Key } from '../api.ts'
import { recentChanges } from '../data/changes.ts'
import { counted, number } from '../data/format.ts'
import { isWatching } from '../data/keep-current.ts'
import { useQuery } from '../data/query.ts'
import { hrefOf, keysHref, route } from '../data/route.ts'
import { WriteButton } from '../parts/dialog.tsx'
import { Icon } from '../parts/icon.tsx'
import { Card, Path, Table } from '../parts/layout.tsx'
import { Empty, Loaded } from '../parts/states.tsx'
import { DeletePrefixDialog, RestoreDialog } from './dialogs.tsx'

const TONES = { created: 'ok', updated: 'accent', deleted: 'critical' }

export function PrefixPane({ prefix }: { prefix: Key }) {
  const showsDeleted = route.value.tab === 'deleted'
  const actions = (
    <>
      <a class="button" href={hrefOf('usage', { prefix })}>
        <Icon name="usage" />
        Size
      </a>
      {prefix && (
        <WriteButton dialog={<DeletePrefixDialog prefix={prefix} />}>Delete all</WriteButton>
      )}
    </>
  )
  return (
    <Card
      title={<Path path={prefix} hrefOf={(parent) => keysHref({ prefix: parent })} />}
      aside={actions}
    >
      <nav class="tabs" aria-label="Prefix">
        <a href={keysHref({ prefix })} aria-current={!showsDeleted}>
          Live changes
        </a>
        <a href={keysHref({ prefix, tab: 'deleted' })} aria-current={showsDeleted}>
          Deleted keys
        </a>
      </nav>
      {showsDeleted ? <DeletedKeys prefix={prefix} /> : <Changes />}
    </Card>
  )
}

function Changes() {
  const changes = recentChanges.value
  if (isWatching.value ? changes.length === 0 : changes.every((change) => change === 'gap'))
    return (
      <Empty icon="activity" title={isWatching.value ? 'Waiting for changes' : 'Not watching'}>
        Choose a key to see its value and history.
      </Empty>
    )
  return (
    <Table texts={['Key']} numbers={['Change', 'Revision']}>
      {changes.map((change) =>
        change === 'gap' ? (
          <tr>
            <td class="stale" colSpan={3}>
              The feed was interrupted here, so changes may be missing.
            </td>
          </tr>
        ) : (
          <ChangeRow change={change} />
        ),
      )}
    </Table>
  )
}

function ChangeRow({ change: { key, type, revision } }: { change: Change }) {
  return (
    <tr>
      <td class="grows">
        <a class="key" href={keysHref({ key })}>
          {key}
        </a>
      </td>
      <td class="number">
        <span class={`badge ${TONES[type]}`}>{type}</span>
      </td>
      <td class="number">{revision}</td>
    </tr>
  )
}

function DeletedKeys({ prefix }: { prefix: Key }) {
  const unsupported = (
    <Empty icon="note" title="etcd does not list deleted keys">
      <p>If you know a revision at which they existed, they can be restored.</p>
      <WriteButton dialog={<RestoreDialog prefix={prefix} revision={0} />}>Restore</WriteButton>
    </Empty>
  )
  return (
    <Loaded query={useQuery('deletions', { prefix }, { below: prefix })} unsupported={unsupported}>
      {({ deletions, hasMore }) =>
        deletions.length === 0 ? (
          <Empty icon="ok" title="No deleted keys">
            They are listed here until the history is compacted.
          </Empty>
        ) : (
          <>
            <RestoreAll prefix={prefix} deletions={deletions} hasMore={hasMore} />
            <Table texts={['Deleted']} numbers={['Keys', 'Revision', 'Action']}>
              {deletions.map((deletion) => (
                <DeletionRow key={deletion.revision} {...deletion} />
              ))}
            </Table>
          </>
        )
      }
    </Loaded>
  )
}

/**
 * A button that undoes several deletions at once. Kubernetes and most scripts delete keys one by
 * one, so each key is listed as a separate deletion.
 */
function RestoreAll({ prefix, deletions, hasMore }: Deletions & { prefix: Key }) {
  const revisions = deletions.map(({ revision }) => revision)
  const before = { prefix, revision: Math.min(...revisions) - 1 }
  return (
    <div class="row spread padded">
      <p class="muted">
        {counted(deletions.length, 'recent deletion')}
        {hasMore && '. Older deletions appear once these are restored.'}
      </p>
      <div class="row">
        <WriteButton kind="small" dialog={<RestoreDialog {...before} />}>
          Restore from a revision
        </WriteButton>
        <WriteButton
          kind="small"
          dialog={<RestoreDialog {...before} until={Math.max(...revisions)} />}
        >
          {hasMore ? 'Restore these' : 'Restore all'}
        </WriteButton>
      </div>
    </div>
  )
}

function DeletionRow({ prefix, count, revision }: Deletion) {
  return (
    <tr>
      <td class="key grows">
        {prefix}
        {count > 1 && '…'}
      </td>
      <td class="number">{number(count)}</td>
      <td class="number">{revision}</td>
      <td class="number">
        {count === 1 ? (
          <a class="button small" href={keysHref({ key: prefix, tab: 'history' })}>
            History
          </a>
        ) : (
          <WriteButton
            kind="small"
            dialog={<RestoreDialog prefix={prefix} revision={revision - 1} until={revision} />}
          >
            Restore
          </WriteButton>
        )}
      </td>
    </tr>
  )
}
