import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import type { Key, Pair } from '../api.ts'
import { useQuery } from '../data/query.ts'
import { hrefOf } from '../data/route.ts'
import { Value } from '../keys/value.tsx'
import { Icon } from '../parts/icon.tsx'
import { Empty, Loaded } from '../parts/states.tsx'
import { POLLED } from './frame.tsx'

interface DrawerProps {
  title: string
  stored: Key
  /** Message to show if the key does not exist. */
  missingTitle: string
  actions?: (pair: Pair) => ComponentChildren
  close: () => void
}

/** A side panel that shows the full value of a row or job. */
export function Drawer({ title, stored, missingTitle, actions, close }: DrawerProps) {
  const query = useQuery('get', { key: stored, revision: 0 }, POLLED)
  const drawer = useRef<HTMLElement>(null)
  useLayoutEffect(() => {
    const opener = document.activeElement as HTMLElement | null
    drawer.current?.focus()
    return () => opener?.focus({ preventScroll: true })
  }, [stored])
  return (
    <section
      ref={drawer}
      class="drawer stack"
      aria-label="Details"
      tabIndex={-1}
      onKeyDown={({ key }) => key === 'Escape' && close()}
    >
      <header>
        <h2 class="key">{title}</h2>
        <button class="quiet small" aria-label="Close" onClick={close}>
          <Icon name="close" />
        </button>
      </header>
      <div class="row">
        {query.data && actions?.(query.data)}
        <a class="button" href={hrefOf('keys', { key: stored, tab: 'history' })}>
          History
        </a>
      </div>
      <Loaded query={query}>
        {(pair) =>
          pair ? <Value value={pair.value} /> : <Empty icon="value" title={missingTitle} />
        }
      </Loaded>
    </section>
  )
}
