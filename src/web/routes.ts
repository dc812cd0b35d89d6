/** Routes, which are kept in the URL fragment. */
import { useEffect, useState } from 'preact/hooks'

export type Route =
  | { readonly view: ListView; readonly query: Query }
  | { readonly view: ItemView; readonly id: string; readonly query: Query }
  | { readonly view: 'unknown'; readonly path: string }

type ItemView = 'change' | 'node' | 'incident' | 'invitation' | 'service'

const listViews = [
  'nodes',
  'timeline',
  'changes',
  'review',
  'standing',
  'switch',
  'flags',
  'flag',
  'services',
  'values',
  'value',
  'propose',
  'paste',
  'rollback',
  'promote',
  'emergency',
  'redact',
  'people',
  'add',
  'join',
  'deployments',
  'incidents',
  'audit',
  'evidence',
  'key',
  'verify',
] as const

type ListView = 'overview' | (typeof listViews)[number]

export type Query = Readonly<Record<string, string>>

const items = new Map<string, ItemView>([
  ['changes', 'change'],
  ['nodes', 'node'],
  ['incidents', 'incident'],
  ['join', 'invitation'],
  ['services', 'service'],
])

function routeIn(hash: string): Route {
  const [path = '', search = ''] = hash.replace(/^#?\/?/, '').split('?', 2)
  const query = Object.fromEntries(new URLSearchParams(search))
  const [first = '', id, more] = path.replace(/\/$/, '').split('/')
  const list = first === '' ? 'overview' : listViews.find((view) => view === first)
  const item = items.get(first)
  if (id === undefined && list !== undefined) return { view: list, query }
  if (id !== undefined && id !== '' && more === undefined && item !== undefined) {
    return { view: item, id: decoded(id), query }
  }
  return { view: 'unknown', path }
}

export type QueryValues = Readonly<Record<string, string | number | undefined>>

/** Leaves out the parameters that are undefined or empty. */
export function givenValues(query: QueryValues): Query {
  const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== '')
  return Object.fromEntries(given.map(([name, value]) => [name, String(value)]))
}

export function routeWith(route: string, query: QueryValues): string {
  const search = new URLSearchParams(givenValues(query)).toString()
  return search === '' ? route : `${route}?${search}`
}

/** Builds a link such as `#/changes/ID?before=7`. */
export function linkTo(path: readonly string[], query: QueryValues = {}): string {
  return routeWith(`#/${path.map(encodeURIComponent).join('/')}`, query)
}

function decoded(part: string): string {
  try {
    return decodeURIComponent(part)
  } catch {
    return part
  }
}

export function useRoute(): Route {
  const [hash, setHash] = useState(location.hash)
  useEffect(() => {
    const follow = (): void => {
      setHash(location.hash)
    }
    addEventListener('hashchange', follow)
    return () => {
      removeEventListener('hashchange', follow)
    }
  }, [])
  return routeIn(hash)
}
