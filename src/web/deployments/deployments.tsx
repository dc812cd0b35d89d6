import { maxOf } from '../../base/lists.js'
import { deploymentsPrefix, readReference } from '../../domain/deployments/index.js'
import { releasePath } from '../../domain/kubernetes/index.js'
import type { DeploymentsAnswer } from '../../server/api/status-port/index.js'
import { walk } from '../changes/change-table.js'
import { Filter, SearchField } from '../find/search-field.js'
import { Pages } from '../find/pages.js'
import { queryFor, useSearch } from '../find/search.js'
import { useSteps } from '../find/steps.js'
import { Empty, FailureNote, Loading } from '../parts/answered.js'
import { PageHeader, Panel } from '../parts/layout.js'
import { Table } from '../parts/table.js'
import { linkTo, type Query } from '../routes.js'
import { ServicesOfPath } from '../services/links.js'
import { useLive, type LiveState } from '../store.js'
import { historyColumns, keyOf } from './columns.js'
import { Targets } from './targets.js'
import { Waiting } from './waiting.js'

const rowsOfPage = 30
const waitingShown = 10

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
  const search = queryFor(text, { target, cursor: before })
  const hasTargets = before === undefined && search['q'] === undefined
  const { steps, isCurrent, isRunning, failure } = useSteps<DeploymentsAnswer>(
    { route: '/deployments', query: search },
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
        {steps[0] && hasTargets && (
          <Targets answer={steps[0]} under={prefix.slice(deploymentsPrefix.length)} />
        )}
        {waiting.changes.length > 0 && (
          <Waiting
            changes={waiting.changes}
            more={waiting.next && linkTo(['changes'], { show: 'Open', prefix, q: text })}
          />
        )}
        <Panel title="History" class="deployments">
          {rows.length > 0 && (
            <div onKeyDown={walk}>
              <Table label="Deployments" columns={historyColumns(rows)} rows={rows} keyOf={keyOf} />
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
function versionOf({ nodeState }: LiveState): string {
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
      No deployment has been approved yet. First{' '}
      <a href={linkTo(['people'])}>invite your pipeline</a>. Then add the step{' '}
      <code>countersign gate</code> to its job, and each version waits here for approval.
    </Empty>
  )
}
