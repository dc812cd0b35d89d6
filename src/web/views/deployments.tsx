import { maxOf } from '../../base/lists.js'
import {
  deploymentsPrefix,
  readReference,
  releaseRows,
  shortCommit,
  shortDigest,
  type RecordedDeployment,
  type TargetReleases,
} from '../../domain/deployments/index.js'
import { escapeLine } from '../../domain/wording/review/index.js'
import { releasePath } from '../../domain/kubernetes/index.js'
import type { DeploymentsAnswer } from '../../server/api/admin/index.js'
import { ChangeTable, opened, Signatures, walk } from '../changes/change-table.js'
import { Filter, SearchField } from '../find/search-field.js'
import { Pages } from '../find/pages.js'
import { queryFor, useSearch } from '../find/search.js'
import { useSteps } from '../find/steps.js'
import { Empty, FailureNote, Loading } from '../parts/answered.js'
import { Badge } from '../parts/badge.js'
import { PageHeader, Panel } from '../parts/layout.js'
import { Table, type Column } from '../parts/table.js'
import { Age } from '../parts/time.js'
import { linkTo, type Query } from '../routes.js'
import { ServicesOfPath } from '../services/links.js'
import { useLive, type Live } from '../store.js'
import { ReceiptButton } from '../values/receipt-button.js'

const rowsOfPage = 30
const waitingShown = 5

export function Deployments({ query }: { readonly query: Query }) {
  const { q = '', target = '', before } = query
  const text = q.split(/\s+/).map(asInChange).join(' ')
  const prefix = `${deploymentsPrefix}${target}`.replace(/\/?$/, '/')
  const news = useLive(versionOf)
  const waiting = useSearch(
    before === undefined
      ? { text, limit: waitingShown, filters: { prefix, state: 'OPEN,APPROVED' } }
      : null,
    news,
  )
  const { steps, isCurrent, isRunning, failure } = useSteps<DeploymentsAnswer>(
    { route: '/deployments', query: queryFor(text, { target, cursor: before }) },
    { limit: rowsOfPage, countOf: ({ deployments }) => deployments.length, version: news },
  )
  const rows = steps.flatMap(({ deployments }) => deployments)
  const next = steps.at(-1)?.next ?? null
  const linkWith = (other: Query): string => linkTo(['deployments'], { q, target, ...other })
  return (
    <>
      <PageHeader title="Deployments">
        Each approval is for one digest on one target. Its receipt proves that offline.
        {target !== '' && <ServicesOfPath path={releasePath(target)} />}
      </PageHeader>
      <div class="changes-filters">
        {target !== '' && <Filter text={`to ${target}`} without={linkWith({ target: '' })} />}
        <SearchField
          label="Search deployments"
          placeholder="Artifact, digest, target, person or date"
          text={q}
          linkFor={(typed) => linkWith({ q: typed })}
        />
      </div>
      <div class="stack" aria-busy={!isCurrent}>
        {waiting.changes.length > 0 && (
          <Panel
            title="Waiting for approval"
            actions={
              waiting.next !== null && (
                <a href={linkTo(['changes'], { show: 'Open', prefix, q: text })}>See all</a>
              )
            }
          >
            <ChangeTable label="Waiting for approval" changes={waiting.changes} time={opened} />
          </Panel>
        )}
        <Releases
          releases={steps[0]?.releases ?? []}
          hasMore={steps[0]?.hasMoreReleases === true}
        />
        <Panel title="Approved" class="deployments">
          {rows.length > 0 && (
            <div onKeyDown={walk}>
              <Table label="Deployments" columns={columns} rows={rows} keyOf={keyOf} />
            </div>
          )}
          {failure !== null && <FailureNote failure={failure} />}
          {rows.length === 0 && failure === null && (
            <Nothing isRunning={isRunning} isEnd={next === null} isFiltered={q + target !== ''} />
          )}
        </Panel>
      </div>
      <Pages
        before={before}
        next={isRunning ? null : next}
        linkFor={(cursor) => linkWith({ before: cursor })}
      />
    </>
  )
}

/**
 * Rewrites a word to match the titles and paths that the node searches. An approval's path has the digest with a dash,
 * and the gate's title has the image without its registry and folders.
 */
function asInChange(word: string): string {
  const reference = readReference(word)
  const named = reference.kind === 'digest' ? reference.digest : word
  return named.replace(/^sha256:/, 'sha256-').replace(/^[^/]*[.:][^/]*\/(.*\/)?(?=.)/, '')
}

/** Returns a version that changes when a deployment is updated, and not with every other change. */
function versionOf({ nodeState }: Live): string {
  const latest = nodeState?.changes.filter(({ paths }) =>
    paths.some((path) => path.startsWith(deploymentsPrefix)),
  )
  const updatedIndex = maxOf([0, ...(latest ?? []).map((change) => change.updatedIndex)])
  return [
    nodeState?.snapshotVersion,
    nodeState?.status.changes.byState['ROLLED_BACK'],
    updatedIndex,
  ].join()
}

const keyOf = ({ path, revision }: RecordedDeployment): string => `${path} ${revision}`

const columns: readonly Column<RecordedDeployment>[] = [
  {
    title: 'Artifact',
    of: ({ changeId, artifact, digest, source: { commit, repository } }) => (
      <>
        <span class="changes-title">
          <a href={linkTo(['changes', changeId])}>{escapeLine(artifact)}</a>
        </span>
        <span class="changes-facts">
          <code title={digest}>{shortDigest(digest)}</code>{' '}
          {commit !== undefined && (
            <span class="changes-path" title={escapeLine(`${repository ?? ''} ${commit}`.trim())}>
              commit <code>{escapeLine(shortCommit(commit))}</code>
            </span>
          )}
        </span>
      </>
    ),
  },
  {
    title: 'Target',
    of: ({ target }) => <a href={linkTo(['deployments'], { target })}>{target}</a>,
  },
  {
    title: 'Proposed by',
    of: ({ author }) => (author === null ? 'a rollback' : escapeLine(author)),
  },
  { title: 'Approved by', of: ({ approvers }) => <Signatures signed={approvers} missing={[]} /> },
  { title: 'Took effect', of: ({ at }) => <Age ms={at} /> },
  { title: 'State', of: (deployment) => <DeploymentState deployment={deployment} /> },
  { title: 'Receipt', of: ({ changeId }) => <ReceiptButton changeId={changeId} /> },
]

function DeploymentState({
  deployment: { state, ended },
}: {
  readonly deployment: RecordedDeployment
}) {
  if (ended === null) return <Badge tone="good">{state}</Badge>
  return (
    <span>
      <Badge>{state}</Badge>{' '}
      <a class="deployments-ended" href={linkTo(['changes', ended.changeId])}>
        <Age ms={ended.at} />
        {ended.by.length > 0 && ` by ${escapeLine(ended.by.join(', '))}`}
      </a>
    </span>
  )
}

function Nothing({
  isRunning,
  isEnd,
  isFiltered,
}: {
  readonly isRunning: boolean
  readonly isEnd: boolean
  readonly isFiltered: boolean
}) {
  if (isRunning) return <Loading />
  if (!isEnd) return <Empty>None among the latest changes. “Older” goes on from there.</Empty>
  if (isFiltered) return <Empty>No approved deployment matches.</Empty>
  return (
    <Empty>
      No deployment has been approved yet. A pipeline asks for one with{' '}
      <code>countersign gate IMAGE@sha256:… --for TARGET</code>.
    </Empty>
  )
}

type Release = ReturnType<typeof releaseRows>[number]

/** The current and the previous release of each target. */
function Releases({
  releases,
  hasMore,
}: {
  readonly releases: readonly TargetReleases[]
  readonly hasMore: boolean
}) {
  if (releases.length === 0) return null
  return (
    <Panel title="Releases">
      <Table
        label="Releases"
        columns={releaseColumns}
        rows={releaseRows(releases)}
        keyOf={releaseKey}
      />
      {hasMore && <p class="quiet">There may be more targets. Choose one to see its releases.</p>}
    </Panel>
  )
}

const releaseKey = ({ target, which }: Release): string => `${target} ${which}`

const releaseColumns: readonly Column<Release>[] = [
  {
    title: 'Target',
    of: ({ target }) => <a href={linkTo(['deployments'], { target })}>{escapeLine(target)}</a>,
  },
  {
    title: 'Release',
    of: ({ changeId, which, digest }) => (
      <span>
        <a href={linkTo(['changes', changeId])}>{which}</a>{' '}
        <code title={digest}>{shortDigest(digest)}</code>
      </span>
    ),
  },
  {
    title: 'Commit',
    of: ({ source: { commit = '' } }) => <code>{escapeLine(shortCommit(commit))}</code>,
  },
  { title: 'Approved by', of: ({ approvers }) => <Signatures signed={approvers} missing={[]} /> },
  { title: 'Took effect', of: ({ at }) => <Age ms={at} /> },
  {
    title: 'State',
    of: ({ state }) =>
      state === 'active' ? <Badge tone="good">{state}</Badge> : <Badge>{state}</Badge>,
  },
]
