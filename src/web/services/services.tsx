/** All services: a row for each, and a column for each environment. The filters are kept in the URL. */
import { counted } from '../../base/wording.js'
import { environmentText, needsAttention } from '../../domain/services/index.js'
import type { ServiceCell, ServiceList, ServiceRow } from '../../domain/queries/index.js'
import { walk } from '../changes/change-table.js'
import { SearchField } from '../find/search-field.js'
import { Answered, Empty } from '../parts/answered.js'
import { Notice, PageHeader, Panel } from '../parts/layout.js'
import { Table, type Column } from '../parts/table.js'
import { UserText } from '../parts/user-text.js'
import { linkTo, type Query } from '../routes.js'
import { CellFacts } from './cell-facts.js'
import { CellHealth, toneOfHealth } from './health.js'
import { serviceLink } from './links.js'
import { useLiveAnswer } from './live-answer.js'
import { Paged } from './paged.js'
import { columnsOf, matchesSearch } from './select.js'

interface Tab {
  /** The value of `show` in the URL. */
  readonly name: string
  readonly label: string
  readonly has: (cell: ServiceCell) => boolean
  readonly emptyText: string
}

const all: Tab = { name: '', label: 'All', has: () => true, emptyText: '' }

const tabs: readonly Tab[] = [
  all,
  {
    name: 'trouble',
    label: 'In trouble',
    has: ({ health }) => needsAttention(health),
    emptyText: 'No service is known to be in trouble.',
  },
  {
    name: 'rollout',
    label: 'Rolling out',
    has: ({ counts, health }) => counts.rollouts > 0 || health === 'updating',
    emptyText: 'Nothing is rolling out.',
  },
  {
    name: 'waiting',
    label: 'Waiting',
    has: ({ counts }) => counts.waiting > 0,
    emptyText: 'No change to a service is waiting.',
  },
]

export function Services({ query }: { readonly query: Query }) {
  const answer = useLiveAnswer<ServiceList>('/services')
  return (
    <>
      <PageHeader title="Services" />
      <Answered answer={answer}>
        {(list) => (list.total === 0 ? <FirstSteps /> : <Listing list={list} query={query} />)}
      </Answered>
    </>
  )
}

function Listing({ list, query }: { readonly list: ServiceList; readonly query: Query }) {
  const { show = '', q = '', page } = query
  const tab = tabs.find(({ name }) => name === show) ?? all
  const matching = list.services.filter((service) => matchesSearch(service, q))
  const rowsOf = ({ has }: Tab): readonly ServiceRow[] =>
    matching.filter(({ cells }) => cells.some(has))
  const rows = rowsOf(tab)
  const columns = [nameColumn, ...columnsOf(list).map(environmentColumn)]
  return (
    <>
      <div class="changes-filters services-filters">
        <nav class="tabs" aria-label="By state">
          {tabs.map((each) => (
            <a
              key={each.name}
              href={linkTo(['services'], { show: each.name, q })}
              aria-current={each === tab ? 'true' : undefined}
            >
              {each.label} <span class="count">{rowsOf(each).length}</span>
            </a>
          ))}
        </nav>
        <SearchField
          label="Search services"
          placeholder="Name or path"
          text={q}
          linkFor={(text) => linkTo(['services'], { show, q: text })}
        />
      </div>
      {list.total > list.services.length && (
        <Notice>
          The node lists {list.services.length} of {list.total} services, those in trouble first.{' '}
          {q === '' ? (
            'To open another, type its full name.'
          ) : (
            <a href={serviceLink(q)}>
              Open <UserText of={q} />
            </a>
          )}
        </Notice>
      )}
      <p role="status" class="unseen">
        {counted(rows.length, 'service')}
      </p>
      {rows.length === 0 && (
        <Empty>
          {q === '' ? tab.emptyText : 'No service matches.'}{' '}
          <a href={linkTo(['services'])}>Show all services</a>
        </Empty>
      )}
      <Paged rows={rows} page={page} linkFor={(to) => linkTo(['services'], { show, q, page: to })}>
        {(shown) => (
          <div class="panel services" onKeyDown={walk}>
            <Table label="Services" columns={columns} rows={shown} keyOf={({ name }) => name} />
          </div>
        )}
      </Paged>
    </>
  )
}

const nameColumn: Column<ServiceRow> = {
  title: 'Service',
  of: ({ name }) => (
    <a href={serviceLink(name)}>
      <UserText of={name} />
    </a>
  ),
}

function environmentColumn(environments: readonly string[]): Column<ServiceRow> {
  const isShared = environments.length > 1
  return {
    title: isShared ? 'more environments' : environmentText(environments[0] ?? ''),
    of: ({ name, cells }) =>
      cells
        .filter(({ environment }) => environments.includes(environment))
        .map((cell) => (
          <div key={cell.environment} class={`service-cell ${toneOfHealth(cell.health)}`}>
            <p class={isShared ? 'service-environment shared' : 'service-environment'}>
              {environmentText(cell.environment)}
            </p>
            <CellHealth cell={cell} />
            <CellFacts service={{ name, cells }} cell={cell} isBrief />
          </div>
        )),
  }
}

function FirstSteps() {
  return (
    <Panel title="No services yet" class="services-first">
      <p class="quiet">
        Once a service has joined, you see here whether it is healthy, which change each of its
        replicas runs, and how production differs from staging.
      </p>
      <ol>
        <li>
          <a href={linkTo(['people'])}>Invite it</a>, under another name for each environment. It
          joins from its own machine. Have that change approved.
        </li>
        <li>
          <a href={linkTo(['paste'])}>Paste its .env or YAML file</a>, and have the settings
          approved.
        </li>
        <li>
          Start it on its machine.
          <pre>countersign exec --health http://127.0.0.1:8080/health --trial -- ./shop</pre>
        </li>
      </ol>
    </Panel>
  )
}
