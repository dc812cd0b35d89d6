/** The list of changes uses pages, not a virtual list, so that text search, screen readers and Back work. */
import { openStates } from '../../core/approval/index.js'
import { ChangeTable, decided, opened } from './change-table.js'
import { Pages } from '../find/pages.js'
import { Filter, SearchField } from '../find/search-field.js'
import { useSearch, type SearchResult } from '../find/search.js'
import { Empty, FailureNote, Loading } from '../parts/answered.js'
import { PageHeader } from '../parts/layout.js'
import { linkTo, type Query } from '../routes.js'
import { useLive } from '../store.js'

const rowsOfPage = 50

const closed = ['REJECTED', 'WITHDRAWN', 'EXPIRED', 'STALE', 'SUPERSEDED', 'VOIDED']

interface Tab {
  /** The value of `show` in the URL. */
  readonly name: string
  /** Default: the name. */
  readonly label?: string
  /** Default: all states. */
  readonly states?: readonly string[]
  readonly order: 'opened' | 'decided'
}

const all: Tab = { name: '', label: 'All', order: 'opened' }
const rolledBack: Tab = { name: 'Rolled back', states: ['ROLLED_BACK'], order: 'decided' }

const tabs: readonly Tab[] = [
  all,
  { name: 'Open', states: openStates, order: 'opened' },
  { name: 'Decided', states: ['ACTIVE', 'ROLLED_BACK', ...closed], order: 'decided' },
  { name: 'Active', states: ['ACTIVE'], order: 'decided' },
  rolledBack,
  { name: 'Ended', label: 'Closed', states: closed, order: 'decided' },
]

export function Changes({ query }: { readonly query: Query }) {
  const { show = '', q = '', prefix = '', author = '', before } = query
  const byState = useLive(({ nodeState }) => nodeState?.status.changes.byState) ?? {}
  const ended = useLive(({ nodeState }) => nodeState?.status.changes.ended) ?? 0
  // The node leaves temporary changes that have ended out of the list of rollbacks.
  const countOf = ({ name, states = Object.keys(byState) }: Tab): number =>
    states.reduce((sum, state) => sum + (byState[state] ?? 0), 0) -
    (name === rolledBack.name ? ended : 0)
  const tab = tabs.find(({ name }) => name === show) ?? all
  const isFiltered = q + prefix + author !== ''
  // Only the unfiltered first page refreshes. A search or a later page stays fixed while it is being read.
  const latest = useLive(({ nodeState }) => nodeState?.changes[0]?.openedIndex) ?? 0
  // No event updates the row of a restricted change.
  const snapshot = useLive(({ nodeState }) => nodeState?.snapshotVersion) ?? 0
  const news = `${latest} ${countOf(tab)} ${snapshot}`
  const found = useSearch(
    {
      text: q,
      limit: rowsOfPage,
      order: tab.order,
      filters: { state: tab.states?.join(',') ?? '', prefix, author },
      ...(before !== undefined && { cursor: before }),
    },
    isFiltered || before !== undefined ? 0 : news,
  )
  const linkWith = (other: Query): string =>
    linkTo(['changes'], { show, q, prefix, author, ...other })
  return (
    <>
      <PageHeader title="Changes" />
      <div class="changes-filters">
        <nav class="tabs" aria-label="By state">
          {tabs.map((each) => (
            <a
              key={each.name}
              href={linkWith({ show: each.name })}
              aria-current={each === tab ? 'true' : undefined}
            >
              {each.label ?? each.name}{' '}
              {!isFiltered && <span class="count">{countOf(each).toLocaleString('en')}</span>}
            </a>
          ))}
        </nav>
        {prefix !== '' && <Filter text={`under ${prefix}`} without={linkWith({ prefix: '' })} />}
        {author !== '' && <Filter text={`by ${author}`} without={linkWith({ author: '' })} />}
        <SearchField
          label="Search changes"
          placeholder="Title, path, value, person or date"
          text={q}
          linkFor={(text) => linkWith({ q: text })}
        />
      </div>
      <div class="panel" aria-busy={!found.isCurrent}>
        {found.changes.length > 0 && (
          <ChangeTable
            label="Changes"
            changes={found.changes}
            time={tab.order === 'opened' ? opened : decided}
          />
        )}
        <div role="status">
          <Progress found={found} isFiltered={isFiltered} isAnyThere={countOf(all) > 0} />
        </div>
        {found.failure !== null && <FailureNote failure={found.failure} />}
      </div>
      <Pages
        before={before}
        next={found.isRunning ? null : found.next}
        linkFor={(cursor) => linkWith({ before: cursor })}
      />
    </>
  )
}

/** Says when a search is incomplete, since more matches may exist. */
function Progress({
  found: { changes, next, searched, isRunning, failure },
  isFiltered,
  isAnyThere,
}: {
  readonly found: SearchResult
  readonly isFiltered: boolean
  readonly isAnyThere: boolean
}) {
  const count = searched.toLocaleString('en')
  if (failure !== null || changes.length >= rowsOfPage) return null
  if (isRunning)
    return <Loading text={searched === 0 ? undefined : `Searching … ${count} changes so far.`} />
  if (next !== null) return <Empty>Searched {count} changes. “Older” goes on from there.</Empty>
  if (changes.length > 0) return null
  if (!isAnyThere)
    return (
      <Empty>
        Nothing has been proposed yet. <a href={linkTo(['propose'])}>Propose the first change</a>
      </Empty>
    )
  if (!isFiltered) return <Empty>No change is in this state.</Empty>
  return (
    <Empty>
      No change matches. Try fewer words, an id such as <code>b634</code>, <code>author:bob</code>,
      or a day such as <code>yesterday</code> or <code>2026-03-09</code>. To find a value that is
      older than a month, add its month, such as <code>2026-03</code>.
    </Empty>
  )
}
