/** Five sections, which fit across a phone, and the views of the one that is open. */
import type { Route } from './routes.js'

type View = Route['view']

interface Place {
  readonly name: string
  readonly href: string
  /** The views that belong to it. The first is the one that it opens. */
  readonly views: readonly View[]
}

interface Section extends Place {
  readonly places: readonly Place[]
}

const place = (name: string, ...views: readonly [View, ...View[]]): Place => ({
  name,
  href: views[0] === 'overview' ? '#/' : `#/${views[0]}`,
  views,
})

const section = (name: string, ...places: readonly [Place, ...Place[]]): Section => ({
  name,
  href: places[0].href,
  views: places.flatMap(({ views }) => views),
  places,
})

const sections: readonly Section[] = [
  section(
    'Overview',
    place('Now', 'overview'),
    place('Timeline', 'timeline'),
    place('Incidents', 'incidents', 'incident'),
    place('Nodes', 'nodes', 'node'),
  ),
  section(
    'Changes',
    place('Changes', 'changes', 'change', 'review', 'rollback', 'promote', 'emergency', 'redact'),
  ),
  section(
    'Configuration',
    place('Services', 'services', 'service'),
    place('Values', 'values', 'value', 'propose', 'paste'),
    place('Flags', 'flags', 'flag'),
    place('Switches', 'standing', 'switch'),
    place('Deployments', 'deployments'),
  ),
  section('People', place('People', 'people', 'add')),
  section('Audit', place('Audit', 'audit', 'verify', 'evidence')),
]

export function Navigation({ view }: { readonly view: View }) {
  const open = sections.find(({ views }) => views.includes(view))
  const hasPlaces = open !== undefined && open.places.length > 1
  return (
    <div class="views">
      <nav aria-label="Sections">
        <Links places={sections} view={view} current={hasPlaces ? 'true' : 'page'} />
      </nav>
      {hasPlaces && (
        <nav class="places" aria-label="Views">
          <Links places={open.places} view={view} current="page" />
        </nav>
      )}
    </div>
  )
}

function Links({
  places,
  view,
  current,
}: {
  readonly places: readonly Place[]
  readonly view: View
  readonly current: 'page' | 'true'
}) {
  return places.map(({ name, href, views }) => (
    <a key={href} href={href} aria-current={views.includes(view) ? current : undefined}>
      {name}
    </a>
  ))
}
