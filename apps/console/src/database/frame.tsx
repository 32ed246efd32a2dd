/** Shared layout for the Tables and Queues views: a database selector and an item list. */
import type { ComponentChildren } from 'preact'
import { useEffect } from 'preact/hooks'
import type { Contents, Key } from '../api.ts'
import { useQuery } from '../data/query.ts'
import { hrefOf, route } from '../data/route.ts'
import { Icon } from '../parts/icon.tsx'
import { Heading, Notice } from '../parts/layout.tsx'
import { Empty, Grants, Loaded } from '../parts/states.tsx'
import { WriteScope } from '../parts/write-scope.tsx'

export const POLLED = { everyMs: 2_000 }

interface FrameProps<Item> {
  view: 'tables' | 'queues'
  title: string
  about: string
  list: (contents: Contents) => readonly Item[]
  /** Renders the summary next to the item's name. */
  summarize: (item: Item) => ComponentChildren
  /** Hint shown when the list is empty. */
  none: string
  children: (item: Item, database: Key, contents: Contents) => ComponentChildren
}

/** The last selected database, preserved when switching views. */
let latest: Key | undefined

export function Frame<Item extends { name: string }>(props: FrameProps<Item>) {
  const { view, title, about } = props
  const { prefix = '', tab } = route.value
  const search = useQuery('databases', { prefix })
  const found = search.data?.prefixes ?? []
  const named = route.value.database ?? (prefix === '' ? latest : undefined)
  const database = tab === 'open' ? undefined : (named ?? found[0])
  useEffect(() => {
    latest = database
  }, [database])
  const choose = (chosen: Key): void =>
    location.assign(hrefOf(view, chosen === '' ? { tab: 'open' } : { database: chosen }))
  return (
    <>
      <Heading title={title} about={about}>
        {(database !== undefined || found.length > 0) && (
          <label class="row muted">
            Database
            <select
              class="mono"
              value={database ?? ''}
              onChange={(event) => choose(event.currentTarget.value)}
            >
              {[...new Set([...found, database ?? []].flat())].map((each) => (
                <option value={each}>{each}</option>
              ))}
              <option value="">Another prefix…</option>
            </select>
          </label>
        )}
      </Heading>
      {database === undefined ? (
        <Loaded
          query={search}
          denied={<Grants hrefOfPrefix={(each) => hrefOf(view, { prefix: each })} />}
        >
          {({ isComplete }) => (
            <Empty
              icon={view}
              title={found.length > 0 ? 'Open a database' : 'No database was found'}
            >
              <p>
                {isComplete
                  ? 'A database without indexes is found only while it is in use.'
                  : 'The search did not cover all keys.'}{' '}
                Enter the <code>prefix</code> that your application passes to{' '}
                <code>database()</code>.
              </p>
              <PrefixForm choose={choose} />
            </Empty>
          )}
        </Loaded>
      ) : (
        <WriteScope prefix={database}>
          <Database {...props} database={database} />
        </WriteScope>
      )}
    </>
  )
}

function PrefixForm({ choose }: { choose: (prefix: Key) => void }) {
  const submit = (event: Event): void => {
    event.preventDefault()
    const { value } = (event.target as HTMLFormElement).elements[0] as HTMLInputElement
    choose(value.endsWith('/') ? value : `${value}/`)
  }
  return (
    <form class="row" onSubmit={submit}>
      <input
        class="mono"
        aria-label="Prefix"
        placeholder="shop/"
        required
        spellcheck={false}
        autocapitalize="off"
      />
      <button>Open</button>
    </form>
  )
}

function Database<Item extends { name: string }>(props: FrameProps<Item> & { database: Key }) {
  const { view, title, database } = props
  const query = useQuery('contents', { database }, POLLED)
  return (
    <Loaded query={query} denied={<Grants hrefOfPrefix={(prefix) => hrefOf(view, { prefix })} />}>
      {(contents) => {
        const items = props.list(contents)
        const { name = items[0]?.name } = route.value
        const chosen = items.find((item) => item.name === name)
        const missing = (
          <Empty icon={view} title={name ? `${name} was not found` : `No ${view}`}>
            {props.none}
          </Empty>
        )
        if (items.length === 0) return missing
        return (
          <>
            {!contents.isComplete && (
              <Notice tone="warning">
                The list is truncated, because this prefix has too many entries.
              </Notice>
            )}
            <div class="database">
              <nav class="card names" aria-label={title}>
                {items.map((item) => (
                  <a
                    href={hrefOf(view, { database, name: item.name })}
                    aria-current={item === chosen}
                  >
                    <Icon name={view} />
                    <span class="name">{item.name}</span>
                    {props.summarize(item)}
                  </a>
                ))}
              </nav>
              <div class="stack" key={database + name}>
                {chosen ? props.children(chosen, database, contents) : missing}
              </div>
            </div>
          </>
        )
      }}
    </Loaded>
  )
}

export function ReadOnlyNotice({ reason }: { reason: string | null }) {
  if (reason === null) return null
  return (
    <Notice tone="warning">
      <strong>Editing is disabled,</strong> because {reason}.
    </Notice>
  )
}
