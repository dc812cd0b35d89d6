/** Browses the configuration by folder, or searches it. All choices are kept in the URL. */
import { useEffect, useRef, useState } from 'preact/hooks'
import { escapeLine } from '../../domain/wording/index.js'
import type { FolderRow, ValueRow, ValuesAnswer } from '../../server/api/status-port/index.js'
import { RollbackNotice } from '../find/rollback-notice.js'
import { SearchField } from '../find/search-field.js'
import { fetchJson, useAnswer, type Answer } from '../http.js'
import { useSigner } from '../keys/signer.js'
import { Answered, Empty } from '../parts/answered.js'
import { PageHeader } from '../parts/layout.js'
import { Table, type Column } from '../parts/table.js'
import { Age } from '../parts/time.js'
import { linkTo, routeWith, type Query } from '../routes.js'
import { EditLink, ServicesOfPath, useOwnerOf } from '../services/links.js'
import { covers, FreezeNotice, useFreezes } from '../timeline/freezes.js'
import { useValuesVersion } from '../settled.js'
import { PasteLink, takesFiles } from './paste/paste-link.js'
import { PathTrail } from './path-trail.js'

const pageLength = 50

interface ValuesQuery extends Query {
  readonly prefix: string
  readonly q: string
  readonly in: string
  readonly after: string
}

export function Values({ query }: { readonly query: Query }) {
  const { prefix: given = '', q = '', in: within = '', after = '' } = query
  const prefix = given.endsWith('/') ? given : `${given}/`
  const chosen = { prefix, q, in: within, after }
  const { answer, isSearching } = useListing(chosen)
  const isRoot = prefix === '/'
  const service = useOwnerOf(prefix)
  return (
    <>
      <PageHeader
        title={isRoot ? 'Values' : escapeLine(prefix)}
        trail={
          isRoot ? undefined : (
            <>
              <PathTrail of={prefix} />
              <ServicesOfPath path={prefix} />
            </>
          )
        }
        actions={
          <>
            {!isRoot && (
              <a class="button" href={linkTo(['standing'], { q: prefix })}>
                Switches here
              </a>
            )}
            <PasteLink folder={prefix} />
            {service === undefined ? (
              <a class="button" href={linkTo(['propose'], { prefix })}>
                Propose a new value
              </a>
            ) : (
              <EditLink service={service} />
            )}
          </>
        }
      />
      <div class="stack">
        <RollbackNotice path={prefix} />
        <FreezeNotice path={prefix} />
        <Search key={prefix} chosen={chosen} />
        <Answered answer={answer}>
          {(listing) => <Listing {...{ listing, chosen, isSearching }} />}
        </Answered>
      </div>
    </>
  )
}

function Search({ chosen }: { readonly chosen: ValuesQuery }) {
  const isRoot = chosen.prefix === '/'
  const isInside = chosen.in === 'values'
  const linkFor = (more: Query): string =>
    linkTo(['values'], { ...chosen, ...(isRoot && { prefix: '' }), after: '', ...more })
  return (
    <div class="values-search">
      <SearchField
        label="Search paths"
        placeholder={isRoot ? 'Search paths' : 'Search in this folder'}
        text={chosen.q}
        linkFor={(q) => linkFor({ q })}
      />
      <label class="choice">
        <input
          type="checkbox"
          checked={isInside}
          onChange={() => location.replace(linkFor({ in: isInside ? '' : 'values' }))}
        />{' '}
        Search inside values too
      </label>
    </div>
  )
}

/** The node bounds each search, so one page of results may take several requests. */
function useListing(chosen: ValuesQuery): { answer: Answer<ValuesAnswer>; isSearching: boolean } {
  const version = useValuesVersion()
  const keyId = useSigner()?.keyId ?? ''
  // A search is expensive for the node, so it is not repeated for every change.
  const first = useAnswer<ValuesAnswer>(
    routeWith('/values', { ...chosen, limit: pageLength }),
    chosen.q === '' ? version : keyId,
  )
  const start = first.kind === 'ready' ? first.value : null
  const [more, setMore] = useState<{ of: ValuesAnswer; answer: Answer<ValuesAnswer> }>()
  const answer = more?.of === start ? more.answer : first
  const found = answer.kind === 'ready' ? answer.value : null
  const isShort = chosen.q !== '' && found?.next != null && found.values.length < pageLength
  useEffect(() => {
    if (!isShort || start === null) return
    const gone = new AbortController()
    const rest = { after: found.next, limit: pageLength - found.values.length }
    const route = routeWith('/values', { ...chosen, ...rest })
    void fetchJson<ValuesAnswer>(route, { signal: gone.signal }).then((got) => {
      if (gone.signal.aborted) return
      if (got.kind === 'failed') return setMore({ of: start, answer: got })
      const value = { ...got.value, values: [...found.values, ...got.value.values] }
      setMore({ of: start, answer: { kind: 'ready', value } })
    })
    return () => gone.abort()
  }, [found])
  // Keep showing the last result while the user types.
  const last = useRef(answer)
  if (answer.kind !== 'waiting' || chosen.q === '') last.current = answer
  return { answer: last.current, isSearching: isShort || answer.kind === 'waiting' }
}

type Row = FolderRow | ValueRow

const pathOf = (row: Row): string => ('path' in row ? row.path : row.prefix)

function Listing({
  listing: { folders, values, next },
  chosen,
  isSearching,
}: {
  readonly listing: ValuesAnswer
  readonly chosen: ValuesQuery
  readonly isSearching: boolean
}) {
  const rows = [...folders, ...values].sort((a, b) => (pathOf(a) < pathOf(b) ? -1 : 1))
  const { holding } = useFreezes()
  const isFrozen = (row: Row): boolean =>
    'path' in row && holding.some((one) => covers(one, row.path))
  const columns: readonly Column<Row>[] = [
    {
      title: 'Path',
      of: (row) => (
        <>
          <PathLink row={row} under={chosen.prefix} />
          {isFrozen(row) && (
            <>
              {' '}
              <span class="tag">frozen</span>
            </>
          )}
        </>
      ),
    },
    { title: 'Value', of: (row) => <Content row={row} /> },
    { title: 'Changed', of: (row) => 'path' in row && <Changed row={row} /> },
  ]
  // A new cluster has only its people and rules.
  const isBare =
    chosen.q + chosen.after === '' &&
    takesFiles(chosen.prefix) &&
    rows.every((row) => pathOf(row) === '/sys/')
  const count = `${rows.length}${next === null ? '' : ' or more'}`
  return (
    <div class="panel values-list">
      {rows.length > 0 && <Table label="Values" columns={columns} rows={rows} keyOf={pathOf} />}
      {isBare && !isSearching ? (
        <Empty>
          There are no settings here that you can read. To begin,{' '}
          <a href={linkTo(['paste'], { prefix: chosen.prefix })}>paste a .env or YAML file</a>.
        </Empty>
      ) : (
        rows.length === 0 && !isSearching && <Empty>{nothingText(chosen)}</Empty>
      )}
      <p role="status" class={isSearching ? 'empty' : 'unseen'}>
        {isSearching ? 'Searching …' : chosen.q !== '' && `${count} found`}
      </p>
      {!isSearching && (next !== null || chosen.after !== '') && (
        <p class="buttons">
          {chosen.after !== '' && (
            <a class="button" href={linkTo(['values'], { ...chosen, after: '' })}>
              First page
            </a>
          )}
          {next !== null && (
            <a class="button" href={linkTo(['values'], { ...chosen, after: next })}>
              Next page
            </a>
          )}
        </p>
      )}
    </div>
  )
}

function nothingText({ q, in: within, after }: ValuesQuery): string {
  if (after !== '') return 'There are no more values.'
  if (q === '') return 'There are no values here that you can read.'
  return `No ${within === 'values' ? 'path or value' : 'path'} that you can read contains all of these words.`
}

/** Emphasizes the last segment, since the folders before it mostly repeat the row above. */
function PathLink({ row, under }: { readonly row: Row; readonly under: string }) {
  const place = pathOf(row)
  const shown = escapeLine(
    under !== '/' && place.startsWith(under) ? place.slice(under.length) : place,
  )
  const nameAt = shown.lastIndexOf('/', shown.length - 2) + 1
  const href =
    'path' in row ? linkTo(['value'], { path: place }) : linkTo(['values'], { prefix: place })
  return (
    <a href={href}>
      <code>
        <span class="quiet">{shown.slice(0, nameAt)}</span>
        {shown.slice(nameAt)}
      </code>
    </a>
  )
}

function Content({ row }: { readonly row: Row }) {
  if ('prefix' in row) {
    const { prefix, count, hasMore } = row
    const many = `${hasMore ? 'over ' : ''}${count} value${count === 1 ? '' : 's'}`
    return (
      <span class="quiet">{prefix === '/sys/' ? `${many}: people, policies, nodes` : many}</span>
    )
  }
  const Tag = row.isSealed ? 'span' : 'code'
  return (
    <span class="values-excerpt">
      {row.flag ?? <Tag class={row.isSealed ? 'quiet' : undefined}>{row.excerpt}</Tag>}
      {row.rollout !== undefined && <span class="tag">rolling out</span>}
    </span>
  )
}

function Changed({ row: { at, author, changeId } }: { readonly row: ValueRow }) {
  if (changeId === '') return <span class="quiet">at genesis</span>
  return (
    <span class="quiet">
      <Age ms={at} />
      {author !== '' && ` by ${escapeLine(author)}`}
    </span>
  )
}
