/**
 * All changes, newest first, a page at a time: ten thousand cost no more than fifty. Pages and not a virtual list, so
 * that text search, screen readers and the back button work.
 */
import { ChangeTable } from '../changes/change-table.js'
import { useAnswer } from '../http.js'
import { Answered } from '../parts/answered.js'
import { linkTo, type Query } from '../routes.js'
import { useLive } from '../store.js'
import type { ChangesView } from '../../server/admin/index.js'

const rowsOfPage = 50

const groups = [
  { name: 'Open', states: ['OPEN', 'APPROVED'] },
  { name: 'Active', states: ['ACTIVE'] },
  { name: 'Rolled back', states: ['ROLLED_BACK'] },
  {
    name: 'Ended',
    states: ['REJECTED', 'WITHDRAWN', 'EXPIRED', 'STALE', 'SUPERSEDED', 'VOIDED'],
  },
] as const

export function Changes({ query }: { readonly query: Query }) {
  const { show = '', prefix = '', author = '', before } = query
  const byState = useLive(({ heard }) => heard?.status.changes.byState) ?? {}
  const group = groups.find(({ name }) => name === show)
  // A first page is asked for again when a change has been opened; a later one stays as it is.
  const opened = useLive(({ heard }) => heard?.changes[0]?.openedIndex) ?? 0
  const answer = useAnswer<ChangesView>(
    `/changes?${new URLSearchParams({
      limit: String(rowsOfPage),
      ...(group !== undefined && { state: group.states.join(',') }),
      ...(prefix !== '' && { prefix }),
      ...(author !== '' && { author }),
      ...(before !== undefined && { before }),
    }).toString()}`,
    before === undefined ? opened : 0,
  )
  const countOf = (states: readonly string[]): number =>
    states.reduce((sum, state) => sum + (byState[state] ?? 0), 0)
  const total = countOf(Object.keys(byState))
  const tabs = [{ name: '', states: Object.keys(byState) }, ...groups]
  return (
    <>
      <h1>Changes</h1>
      <div class="filters">
        <nav aria-label="By state">
          {tabs.map(({ name, states }) => (
            <a
              key={name}
              href={linkTo(['changes'], { show: name, prefix, author })}
              aria-current={name === (group?.name ?? '') ? 'true' : undefined}
            >
              {name === '' ? 'All' : name}{' '}
              <span class="count">{name === '' ? total : countOf(states)}</span>
            </a>
          ))}
        </nav>
        <Filter {...{ show, prefix, author }} />
      </div>
      <Answered answer={answer}>
        {({ changes, next }) => (
          <>
            <ChangeTable
              label="Changes"
              changes={changes}
              nothing={
                total === 0 ? 'Nothing has been proposed yet.' : 'No change matches this filter.'
              }
            />
            <nav class="pages" aria-label="Pages">
              {before !== undefined && (
                <a href={linkTo(['changes'], { show, prefix, author })}>Newest</a>
              )}
              {next !== null && (
                <a href={linkTo(['changes'], { show, prefix, author, before: next })}>Older</a>
              )}
            </nav>
          </>
        )}
      </Answered>
    </>
  )
}

function Filter({
  show,
  prefix,
  author,
}: {
  readonly show: string
  readonly prefix: string
  readonly author: string
}) {
  return (
    <form
      role="search"
      onSubmit={(event) => {
        event.preventDefault()
        const given = new FormData(event.currentTarget)
        const textOf = (name: string): string => {
          const value = given.get(name)
          return typeof value === 'string' ? value.trim() : ''
        }
        location.hash = linkTo(['changes'], {
          show,
          prefix: textOf('prefix'),
          author: textOf('author'),
        })
      }}
    >
      <label>
        Under
        <input name="prefix" defaultValue={prefix} placeholder="/prod/" spellcheck={false} />
      </label>
      <label>
        Author
        <input name="author" defaultValue={author} placeholder="anybody" spellcheck={false} />
      </label>
      <button type="submit">Filter</button>
    </form>
  )
}
