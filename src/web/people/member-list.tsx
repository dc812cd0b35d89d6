/** Everybody, in a tab for each kind. Those who ask to join come first. The filters are kept in the URL. */
import type { ComponentChildren } from 'preact'
import type { Person } from '../../core/approval/index.js'
import { walk } from '../changes/change-table.js'
import { SearchField } from '../find/search-field.js'
import type { Answer } from '../http.js'
import { JoinRequest, useGrouped, type RequestsAnswer } from '../join/requests.js'
import { useSigner } from '../keys/signer.js'
import { readRoute } from '../node-client.js'
import { Answered, Empty, Loading } from '../parts/answered.js'
import { PageHeader, Panel } from '../parts/layout.js'
import { Table, type Column } from '../parts/table.js'
import { useBeat } from '../parts/time.js'
import { TitleLink } from '../parts/user-text.js'
import { linkTo, type Query } from '../routes.js'
import { Paged } from '../services/paged.js'
import { useRefreshed } from '../settled.js'
import { useLive } from '../store.js'
import { matchesSearch, type Directory, type DirectoryMember } from './directory.js'
import { taskLink } from './links.js'
import { Groups, Identity, KeySummary, Scope, Sponsor } from './member-facts.js'
import { RemovedList } from './member-page.js'

interface Tab {
  /** The value of `show` in the URL. */
  readonly name: string
  readonly label: string
  readonly has: (person: Person) => boolean
  readonly whenEmpty: ComponentChildren
}

const ofKind =
  (wanted: Person['kind']) =>
  ({ kind, status }: Person): boolean =>
    kind === wanted && status !== 'removed'

const humans: Tab = {
  name: '',
  label: 'People',
  has: ofKind('human'),
  whenEmpty: 'Invite a colleague.',
}

const pipelines: Tab = {
  name: 'pipelines',
  label: 'Pipelines',
  has: ofKind('agent'),
  whenEmpty: (
    <>
      No pipeline or AI agent has joined. Its key is made on its own machine, so begin in a terminal
      with <code>countersign invite</code>. Its request then shows here.
    </>
  ),
}

const services: Tab = {
  name: 'services',
  label: 'Services',
  has: ofKind('service'),
  whenEmpty: (
    <>
      No service has joined. <a href="#/services">See how to add one</a>
    </>
  ),
}

const removed: Tab = {
  name: 'removed',
  label: 'Removed',
  has: ({ status }) => status === 'removed',
  whenEmpty: 'Nobody has been removed. When somebody leaves, open their page and choose Remove.',
}

const tabs = [humans, pipelines, services, removed]

export function MemberList({
  answer,
  query,
}: {
  readonly answer: Answer<Directory>
  readonly query: Query
}) {
  return (
    <>
      <PageHeader
        title="People"
        actions={
          <a class="button first" href={taskLink('invite')}>
            Invite a colleague
          </a>
        }
      />
      <Waiting open={answer.kind === 'ready' ? answer.value.open : []} />
      <Answered answer={answer}>{(directory) => <Listing {...{ directory, query }} />}</Answered>
    </>
  )
}

/** A request is not in the log, so no event announces it. */
const askEveryMs = 5000

function Waiting({ open }: Pick<Directory, 'open'>) {
  const version = [
    useLive(({ nodeState }) => nodeState?.version),
    useBeat(askEveryMs),
    useSigner()?.keyId,
  ]
  const answer = useRefreshed(() => readRoute<RequestsAnswer>('/join-requests'), version.join())
  const requests = useGrouped(answer.kind === 'ready' ? answer.value.requests : undefined)
  return (
    <>
      {requests.length > 0 && (
        <Panel title="Asking to join" count={requests.length} class="people-waiting">
          {requests.map((rows) => (
            <JoinRequest key={`${rows[0].id} ${rows[0].shortCode}`} rows={rows} />
          ))}
        </Panel>
      )}
      {open.length > 0 && (
        <Panel title="Proposed, not in effect yet" count={open.length} class="people-waiting">
          <ul class="people-lines">
            {open.map((change) => (
              <li key={change.changeId}>
                <TitleLink of={change} />
              </li>
            ))}
          </ul>
        </Panel>
      )}
    </>
  )
}

function Listing({ directory, query }: { readonly directory: Directory; readonly query: Query }) {
  const { show = '', q = '', page } = query
  const { members, isComplete } = directory
  const tab = tabs.find(({ name }) => name === show) ?? humans
  const matching = members.filter((member) => matchesSearch(member, q))
  const rowsOf = ({ has }: Tab): readonly DirectoryMember[] =>
    matching.filter(({ person }) => has(person))
  // The first members tell only how the first page begins.
  const rows = isComplete || (tab !== removed && page === undefined) ? rowsOf(tab) : []
  const elsewhere = tabs.find((other) => rowsOf(other).length > 0)
  return (
    <>
      <div class="changes-filters">
        <nav class="tabs people-tabs" aria-label="By kind">
          {tabs.map((each) => (
            <a
              key={each.name}
              href={linkTo(['people'], { show: each.name, q })}
              aria-current={each === tab ? 'true' : undefined}
            >
              {each.label}{' '}
              {isComplete && <span class="count">{rowsOf(each).length.toLocaleString('en')}</span>}
            </a>
          ))}
        </nav>
        <SearchField
          label="Search people"
          placeholder="Name, address or group"
          text={q}
          linkFor={(text) => linkTo(['people'], { show, q: text })}
        />
      </div>
      <p role="status" class="unseen">
        {isComplete && `${rows.length} listed`}
      </p>
      {rows.length === 0 && !isComplete && <Loading />}
      {rows.length === 0 && isComplete && (
        <Empty>
          {q === '' ? (
            tab.whenEmpty
          ) : (
            <>
              Nobody matches here.{' '}
              <a href={linkTo(['people'], elsewhere && { show: elsewhere.name, q })}>
                {elsewhere ? `Look under ${elsewhere.label}` : 'Show all people'}
              </a>
            </>
          )}
        </Empty>
      )}
      <Paged rows={rows} page={page} linkFor={(to) => linkTo(['people'], { show, q, page: to })}>
        {(shown) =>
          tab === removed ? (
            <RemovedList directory={directory} members={shown} />
          ) : (
            <div class="panel people" aria-busy={!isComplete} onKeyDown={walk}>
              <Table
                label={tab.label}
                columns={columnsOf(tab, directory)}
                rows={shown}
                keyOf={({ person }) => person.id}
              />
            </div>
          )
        }
      </Paged>
    </>
  )
}

function columnsOf(tab: Tab, directory: Directory): readonly Column<DirectoryMember>[] {
  const groups: Column<DirectoryMember> = {
    title: 'Groups',
    of: (member) => <Groups of={member} />,
  }
  const sponsor: Column<DirectoryMember> = {
    title: 'Sponsor',
    of: ({ person }) => <Sponsor of={person} directory={directory} />,
  }
  const scope = (title: string): Column<DirectoryMember> => ({
    title,
    of: ({ person }) => <Scope of={person} />,
  })
  return [
    { title: 'Name', of: ({ person }) => <Identity of={person} /> },
    ...(tab === pipelines ? [sponsor, scope('Proposes in')] : []),
    ...(tab === services ? [scope('Reads')] : []),
    groups,
    {
      title: 'Keys',
      of: ({ keys, person }) => directory.isComplete && <KeySummary {...{ keys, person }} />,
    },
  ]
}
