/** A tree of keys split on `/`. Expanding a prefix lazily loads one page of direct children. */
import { useEffect, useRef, useState } from 'preact/hooks'
import type { Children, Key } from '../api.ts'
import { keyRange, number } from '../data/format.ts'
import { hasPrefix, isSameKey, relativeName } from '../data/keys.ts'
import { useQuery } from '../data/query.ts'
import { hrefOf, keysHref, route, shownRange } from '../data/route.ts'
import { Icon } from '../parts/icon.tsx'
import { Empty, Grants, Loaded } from '../parts/states.tsx'

/** A folder is remounted when a write moves it to another page, and must stay open. */
const openFolders = new Set<Key>()

export function Tree({ search }: { search: Key }) {
  const range = shownRange()
  return (
    <nav class="tree" aria-label="Keys" onKeyDown={navigate}>
      {(range.from || range.to) && (
        <a href={hrefOf('keys')} class="muted" title="Show all keys">
          <span class="key">Only {keyRange(range)}</span>
        </a>
      )}
      <Level key={JSON.stringify([search, range])} prefix={search} from={search} isTop />
    </nav>
  )
}

interface LevelProps {
  prefix: Key
  from: Key
  isTop?: boolean
  /** Whether the user requested this page with “Show more”. */
  isRequested?: boolean
}

function Level({ prefix, from, isTop, isRequested }: LevelProps) {
  const query = useQuery('children', { prefix, from, range: shownRange() }, { below: prefix })
  const [showsMore, setShowsMore] = useState(false)
  // A write to an earlier page changes `from`. Keep this page and the later ones while it reloads.
  const shown = useRef<Children | undefined>(undefined)
  if (query.data || query.error?.reason === 'denied') shown.current = query.data
  // Keys that the user has expanded must not move behind the button again.
  const wasLast = useRef(false)
  if (isRequested && query.data?.next === null) wasLast.current = true
  const labelOf = (key: Key): string => relativeName(key, prefix) || key
  const grants = <Grants hrefOfPrefix={(search) => hrefOf('keys', { search })} />
  return (
    <Loaded query={{ ...query, data: shown.current }} denied={grants}>
      {({ children, next }) => (
        <>
          {isTop && children.length === 0 && <NoKeys prefix={prefix} />}
          <ul>
            {children.map(({ key, count }) => (
              <li key={key}>
                {count === null ? (
                  <a
                    class="leaf"
                    href={keysHref({ key })}
                    title={key}
                    aria-current={isSameKey(key, route.value.key)}
                  >
                    <Icon name="value" />
                    <span class="key">{labelOf(key)}</span>
                  </a>
                ) : (
                  <Folder
                    prefix={key}
                    label={labelOf(key)}
                    count={count}
                    startsOpen={openFolders.has(key) || (from === prefix && children.length === 1)}
                  />
                )}
              </li>
            ))}
          </ul>
          {next !== null &&
            (showsMore || wasLast.current ? (
              <Level prefix={prefix} from={next} isRequested={showsMore} />
            ) : (
              <button class="quiet small" onClick={() => setShowsMore(true)}>
                Show more
              </button>
            ))}
        </>
      )}
    </Loaded>
  )
}

function Folder({
  prefix,
  label,
  count,
  startsOpen,
}: {
  prefix: Key
  label: string
  count: number
  startsOpen: boolean
}) {
  const selected = route.value.key ?? route.value.prefix ?? ''
  const [isOpen, setOpen] = useState(startsOpen || hasPrefix(selected, prefix))
  useEffect(() => {
    if (!isSameKey(selected, prefix) && hasPrefix(selected, prefix)) setOpen(true)
  }, [selected])
  useEffect(() => {
    if (isOpen) openFolders.add(prefix)
    else openFolders.delete(prefix)
  }, [isOpen])
  return (
    <>
      <a
        href={keysHref({ prefix })}
        title={prefix}
        aria-expanded={isOpen}
        aria-current={isSameKey(prefix, route.value.prefix)}
        onClick={() => setOpen(!isOpen)}
      >
        <Icon name="chevron" />
        <Icon name="folder" />
        <span class="key">{label}</span>
        <span class="number muted">{number(count)}</span>
      </a>
      {isOpen && (
        <div class="branch">
          <Level prefix={prefix} from={prefix} />
        </div>
      )}
    </>
  )
}

function NoKeys({ prefix }: { prefix: Key }) {
  if (prefix !== '')
    return (
      <Empty icon="keys" title="No key has this prefix">
        The search matches only the start of a key.
      </Empty>
    )
  return (
    <Empty icon="keys" title="No keys yet">
      <p>
        Allow editing and choose “New key”, or run <code>coracle put /hello world</code>.
      </p>
    </Empty>
  )
}

/** Handles keyboard navigation in the tree. */
function navigate(event: KeyboardEvent): void {
  const row = event.target as HTMLElement
  const rows = [...(event.currentTarget as HTMLElement).querySelectorAll<HTMLElement>('a, button')]
  const at = rows.indexOf(row)
  const parent = row.closest('.branch')?.previousElementSibling as HTMLElement | undefined
  const moves: Record<string, () => void> = {
    ArrowDown: () => rows[at + 1]?.focus(),
    ArrowUp: () => rows[at - 1]?.focus(),
    ArrowRight: () => (row.ariaExpanded === 'false' ? row.click() : rows[at + 1]?.focus()),
    ArrowLeft: () => (row.ariaExpanded === 'true' ? row.click() : parent?.focus()),
    Home: () => rows[0]?.focus(),
    End: () => rows.at(-1)?.focus(),
  }
  const move = moves[event.key]
  if (move === undefined || event.altKey || event.metaKey) return
  event.preventDefault()
  move()
}
