import type { Key, Pair } from '../api.ts'
import { number } from '../data/format.ts'
import { useQuery } from '../data/query.ts'
import { hrefOf, keysHref, route } from '../data/route.ts'
import { WriteButton } from '../parts/dialog.tsx'
import { Icon } from '../parts/icon.tsx'
import { Card, Fact, Path } from '../parts/layout.tsx'
import { Empty, Loaded } from '../parts/states.tsx'
import { DeleteKeyDialog } from './dialogs.tsx'
import { Editor } from './editor.tsx'
import { KeyHistory } from './history.tsx'
import { Value } from './value.tsx'

export function KeyPane({ name }: { name: Key }) {
  const query = useQuery('get', { key: name, revision: 0 }, { below: name })
  const showsHistory = route.value.tab === 'history'
  const actions = query.data && (
    <>
      <WriteButton dialog={<Editor name={name} pair={query.data} />}>
        <Icon name="edit" />
        Edit
      </WriteButton>
      <WriteButton dialog={<DeleteKeyDialog name={name} pair={query.data} />}>Delete</WriteButton>
    </>
  )
  return (
    <Card title={<Path path={name} hrefOf={(prefix) => keysHref({ prefix })} />} aside={actions}>
      <nav class="tabs" aria-label="Key">
        <a href={keysHref({ key: name })} aria-current={!showsHistory}>
          Value
        </a>
        <a href={keysHref({ key: name, tab: 'history' })} aria-current={showsHistory}>
          History
        </a>
      </nav>
      <div class="stack padded">
        <Loaded query={query}>
          {(pair) =>
            showsHistory ? <KeyHistory name={name} current={pair} /> : <Current pair={pair} />
          }
        </Loaded>
      </div>
    </Card>
  )
}

function Current({ pair }: { pair: Pair | null }) {
  if (pair === null)
    return (
      <Empty icon="value" title="This key does not exist">
        If it was deleted, its history may still have its value.
      </Empty>
    )
  return (
    <>
      <dl class="facts">
        <Fact label="Version">{number(pair.version)}</Fact>
        <Fact label="Modified at revision">{pair.modRevision}</Fact>
        <Fact label="Created at revision">{pair.createRevision}</Fact>
        <Fact label="Lease">
          {pair.lease ? (
            <a class="mono" href={hrefOf('leases', { id: pair.lease })}>
              {pair.lease}
            </a>
          ) : (
            'none'
          )}
        </Fact>
      </dl>
      <Value value={pair.value} />
    </>
  )
}
