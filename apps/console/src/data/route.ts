/** Hash-based routing, which keeps key names out of proxy logs. */
import { signal } from '@preact/signals'
import type { KeyRange } from '../api.ts'
import { hasPrefix } from './keys.ts'
import { login } from './session.ts'

export const VIEWS = [
  'cluster',
  'keys',
  'tables',
  'queues',
  'leases',
  'locks',
  'usage',
  'activity',
] as const
export type View = (typeof VIEWS)[number]
type Parameters = Partial<
  Record<
    | 'search'
    | 'from'
    | 'to'
    | 'prefix'
    | 'key'
    | 'tab'
    | 'revision'
    | 'id'
    | 'offset'
    | 'database'
    | 'name'
    | 'index'
    | 'values'
    | 'order',
    string | undefined
  >
>

const TYPING_PAUSE_MS = 200

/** The route that the views show. It follows `typedRoute` after a pause in typing. */
export const route = signal(parse(claimHistoryEntry()))
/**
 * The only state of the search fields. A field must not copy it or read `route`, because a delayed
 * value would overwrite newer text.
 */
export const typedRoute = signal(route.value)
let typingTimer: ReturnType<typeof setTimeout> | undefined

// `hashchange` fires in a later task, and would overwrite text that was typed in the meantime.
addEventListener('popstate', readLocation)

/** Updates the search fields immediately, and the URL and the views after a pause in typing. */
export function typeRoute(href: string): void {
  typedRoute.value = parse(href)
  clearTimeout(typingTimer)
  typingTimer = setTimeout(() => {
    history.replaceState(history.state, '', href)
    readLocation()
  }, TYPING_PAUSE_MS)
}

function readLocation(): void {
  clearTimeout(typingTimer)
  route.value = typedRoute.value = parse(claimHistoryEntry())
}

/**
 * Marks the current history entry with the user, and returns its hash. Another user's entry is
 * cleared, because it can contain keys and search text.
 */
function claimHistoryEntry(): string {
  const user = login.peek()?.user ?? null
  if (history.state !== user)
    history.replaceState(user, '', history.state === null ? location.href : location.pathname)
  return location.hash
}

export function hrefOf(view: View, parameters: Parameters = {}): string {
  const given = Object.entries(parameters).flatMap(([name, value]) =>
    value ? [[name, value]] : [],
  )
  const query = new URLSearchParams(given).toString().replaceAll('%2F', '/')
  return `#/${view}${query && `?${query}`}`
}

/**
 * Returns the key range that the key tree is limited to. Used when a role grants access to a range
 * rather than a prefix.
 */
export function shownRange(): KeyRange {
  const { from, to } = route.value
  return { from, to }
}

/** Returns the URL for a key or prefix, preserving the current search if it still matches. */
export function keysHref(parameters: Parameters): string {
  const { search = '' } = typedRoute.value
  const isWithin = hasPrefix(parameters.key ?? parameters.prefix ?? '', search)
  return hrefOf('keys', { ...shownRange(), search: isWithin ? search : '', ...parameters })
}

function parse(hash: string): Parameters & { readonly view: View } {
  const [, path, query] = /^#\/(\w*)\??(.*)/.exec(hash) ?? []
  const view = VIEWS.find((each) => each === path) ?? 'cluster'
  return { ...Object.fromEntries(new URLSearchParams(query)), view }
}
