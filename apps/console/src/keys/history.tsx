/** Shows a key's version history with diffs. */
import { signal } from '@preact/signals'
import { useState } from 'preact/hooks'
import type { History, Key, Pair, Version } from '../api.ts'
import { useQuery } from '../data/query.ts'
import { keysHref, route } from '../data/route.ts'
import { WriteButton } from '../parts/dialog.tsx'
import { Choice } from '../parts/layout.tsx'
import { Empty, Loaded } from '../parts/states.tsx'
import { RestoreVersionDialog } from './dialogs.tsx'
import { Difference } from './difference.tsx'
import { Value } from './value.tsx'

interface Props {
  name: Key
  current: Pair | null
}

/** The display mode, preserved when switching versions. */
const shown = signal<'Changes' | 'Value'>('Changes')

export function KeyHistory({ name, current }: Props) {
  const [upTo, setUpTo] = useState(0)
  const query = useQuery('history', { key: name, revision: upTo }, { below: name })
  const newest = upTo > 0 && (
    <button class="small" onClick={() => setUpTo(0)}>
      Newest
    </button>
  )
  return (
    <Loaded query={query}>
      {({ versions, hasMore, hasDeletions }) => {
        const revision =
          Number(route.value.revision) || versions.find(({ readAt }) => readAt !== null)?.revision
        const limits = `The history goes back to the last compaction${hasDeletions ? '' : ', and on etcd to the last deletion'}.`
        if (revision === undefined)
          return (
            <Empty icon="leases" title={newest ? 'No older versions' : 'No history'}>
              {limits}
              {newest}
            </Empty>
          )
        return (
          <>
            <div class="history">
              <nav aria-label="Versions">
                {newest}
                {versions.map((version) => (
                  <a
                    key={version.revision}
                    href={keysHref({
                      key: name,
                      tab: 'history',
                      revision: String(version.revision),
                    })}
                    aria-current={version.revision === revision}
                  >
                    rev {version.revision}
                    {version.readAt === null && <span class="badge critical">deleted</span>}
                    {version.revision === current?.modRevision && (
                      <span class="badge ok">current</span>
                    )}
                  </a>
                ))}
                {hasMore && (
                  <button
                    class="small"
                    onClick={() => setUpTo((versions.at(-1)?.revision ?? 1) - 1)}
                  >
                    Older
                  </button>
                )}
              </nav>
              <div class="stack">
                <Selected
                  name={name}
                  current={current}
                  revision={versions.find((each) => each.revision === revision)?.readAt ?? revision}
                />
              </div>
            </div>
            <p class="muted">{limits}</p>
          </>
        )
      }}
    </Loaded>
  )
}

/**
 * Shows the selected version. Uses its own query, because this version or the previous version may
 * not be on the current history page.
 */
function Selected({ revision, ...props }: Props & { revision: number }) {
  const show = ({ versions: [version, previous] }: History) => {
    if (version === undefined) return <Empty icon="leases" title="This revision is compacted" />
    if (version.readAt === null)
      return (
        <Empty icon="value" title={`Deleted at revision ${version.revision}`}>
          Choose an earlier version to restore the key.
        </Empty>
      )
    return <Change {...props} readAt={version.readAt} previous={previous} />
  }
  return <Loaded query={useQuery('history', { key: props.name, revision })}>{show}</Loaded>
}

function Change({
  name,
  current,
  readAt,
  previous,
}: Props & { readAt: number; previous: Version | undefined }) {
  return (
    <Loaded query={useQuery('get', { key: name, revision: readAt })}>
      {(pair) =>
        pair && (
          <>
            <div class="row spread">
              <h3>
                Revision {pair.modRevision}{' '}
                <span class="muted">
                  {previous?.readAt &&
                    shown.value === 'Changes' &&
                    `compared with ${previous.revision}`}
                </span>
              </h3>
              <div class="row">
                {previous?.readAt && (
                  <Choice
                    label="Show"
                    options={['Changes', 'Value']}
                    value={shown.value}
                    onChange={(choice) => (shown.value = choice)}
                  />
                )}
                {pair.modRevision !== current?.modRevision && (
                  <WriteButton
                    kind="small"
                    dialog={<RestoreVersionDialog name={name} version={pair} current={current} />}
                  >
                    Restore
                  </WriteButton>
                )}
              </div>
            </div>
            {previous?.readAt && shown.value === 'Changes' ? (
              <Since name={name} revision={previous.readAt} pair={pair} />
            ) : (
              <Value value={pair.value} />
            )}
          </>
        )
      }
    </Loaded>
  )
}

function Since({ name, revision, pair }: { name: Key; revision: number; pair: Pair }) {
  return (
    <Loaded query={useQuery('get', { key: name, revision })}>
      {(before) => <Difference before={before?.value ?? ''} after={pair.value} />}
    </Loaded>
  )
}
