/** Hash-based routing, which keeps key names out of proxy logs. */
import { signal } from '@preact/signals'
import type { KeyRange } from '../api.ts'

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

export const route = signal(parse())
addEventListener('hashchange', () => (route.value = parse()))

/** Updates the route at once. Until `hashchange`, a user could type text that the new route would overwrite. */
export function replaceRoute(href: string): void {
  location.replace(href)
  route.value = parse()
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
  const { search = '' } = route.value
  const isWithin = (parameters.key ?? parameters.prefix)?.startsWith(search)
  return hrefOf('keys', { ...shownRange(), search: isWithin ? search : '', ...parameters })
}

function parse(): Parameters & { readonly view: View } {
  const [, path, query] = /^#\/(\w*)\??(.*)/.exec(location.hash) ?? []
  const view = VIEWS.find((each) => each === path) ?? 'cluster'
  return { ...Object.fromEntries(new URLSearchParams(query)), view }
}
