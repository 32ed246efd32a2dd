/** The application shell: navigation, health status, edit toggle and sign-in. */
import { useEffect } from 'preact/hooks'
import type { Cluster } from '../api.ts'
import { ClusterView } from '../cluster/cluster-view.tsx'
import type { Query } from '../data/keep-current.ts'
import { useQuery } from '../data/query.ts'
import { isConnected } from '../data/request.ts'
import { hrefOf, route, type View, VIEWS } from '../data/route.ts'
import { isEditing, login, mustSignIn, replaceSession } from '../data/session.ts'
import { KeysView } from '../keys/keys-view.tsx'
import { LeasesView } from '../leases/leases-view.tsx'
import { LocksView } from '../leases/locks-view.tsx'
import { isDismissed, openDialog } from '../parts/dialog.tsx'
import { Icon } from '../parts/icon.tsx'
import { Notice } from '../parts/layout.tsx'
import { toggleTheme } from '../parts/theme.ts'
import { QueuesView } from '../queues/queues-view.tsx'
import { TablesView } from '../tables/tables-view.tsx'
import { ActivityView } from '../usage/activity-view.tsx'
import { UsageView } from '../usage/usage-view.tsx'
import { SignIn } from './sign-in.tsx'

const PAGES = {
  cluster: { title: 'Cluster', Page: ClusterView },
  keys: { title: 'Keys', Page: KeysView },
  tables: { title: 'Tables', Page: TablesView },
  queues: { title: 'Queues', Page: QueuesView },
  leases: { title: 'Leases', Page: LeasesView },
  locks: { title: 'Locks', Page: LocksView },
  usage: { title: 'Usage', Page: UsageView },
  activity: { title: 'Activity', Page: ActivityView },
} satisfies Record<View, unknown>

const HEALTH = { ok: 'Healthy', warning: 'Degraded', critical: 'Critical' }

export function App() {
  const cluster = useQuery('cluster', {}, { everyMs: 1_500, isCheap: true, timeoutMs: 15_000 })
  const { view, key, name, prefix } = route.value
  const { title, Page } = PAGES[view]
  useEffect(() => {
    document.title = `${mustSignIn.value ? 'Sign in' : (key ?? name ?? prefix ?? title)} · Coracle`
  })
  return (
    <>
      <Sidebar cluster={cluster} />
      <main class="stack">
        {!isConnected.value && <Disconnected cluster={cluster.data} />}
        {isDismissed.value && (
          <Notice>A change is still in progress. If it fails, its dialog reopens.</Notice>
        )}
        <Page cluster={cluster} />
      </main>
      {openDialog.value}
      {mustSignIn.value && <SignIn />}
    </>
  )
}

function Sidebar({ cluster }: { cluster: Query<Cluster> }) {
  const severity = cluster.error || cluster.isLate ? undefined : cluster.data?.findings[0]?.severity
  return (
    <header class="sidebar">
      <a class="brand" href={hrefOf('cluster')}>
        <img src="icon.svg" alt="" />
        <strong>Coracle</strong>
        <span role="status">
          {severity && <span class={`badge ${severity}`}>{HEALTH[severity]}</span>}
        </span>
      </a>
      <nav aria-label="Views">
        {VIEWS.map((view) => (
          <a href={hrefOf(view)} aria-current={view === route.value.view ? 'page' : undefined}>
            <Icon name={view} />
            {PAGES[view].title}
          </a>
        ))}
      </nav>
      <div class="settings row spread">
        <label class="switch">
          <input
            type="checkbox"
            role="switch"
            checked={isEditing.value}
            onChange={() => (isEditing.value = !isEditing.value)}
          />
          Allow editing
        </label>
        <button
          class="quiet small"
          aria-label="Switch between light and dark"
          onClick={toggleTheme}
        >
          <Icon name="theme" />
        </button>
      </div>
      {login.value && (
        <div class="account row spread">
          <strong>{login.value.user}</strong>
          <button class="quiet small" onClick={() => replaceSession(null)}>
            Sign out
          </button>
        </div>
      )}
    </header>
  )
}

function Disconnected({ cluster }: { cluster: Cluster | undefined }) {
  const isOfMember = location.pathname.endsWith('/console/')
  const others = (cluster?.members ?? []).flatMap(({ name, clientUrls: [url = ''] }) =>
    isOfMember && /^https?:/.test(url) && url !== location.origin ? (
      <a class="button small" href={`${url}/console/${location.hash}`}>
        Open on {name}
      </a>
    ) : (
      []
    ),
  )
  return (
    <div class="disconnected">
      <Notice tone="critical">
        <div class="row">
          <p>
            <strong>Disconnected from {location.host}.</strong> Showing the last known state while
            reconnecting.
          </p>
          {others}
        </div>
      </Notice>
    </div>
  )
}
