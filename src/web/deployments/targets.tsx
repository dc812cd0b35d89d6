/** What each target is approved to run now, a single artifact or a whole release, beside what its replicas run. */
import { releaseRows, shortCommit, shortDigest } from '../../domain/deployments/index.js'
import type { ServiceList } from '../../domain/queries/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import {
  overtakenWarning,
  type MarkedDeployment,
  type MarkedReleases,
} from '../../domain/deployments/words/index.js'
import { runningByTarget } from '../../domain/services/index.js'
import type { DeploymentsAnswer } from '../../server/api/status-port/index.js'
import { Badge } from '../parts/badge.js'
import { Notice, Panel } from '../parts/layout.js'
import { Table, type Column } from '../parts/table.js'
import { linkTo } from '../routes.js'
import { useLiveAnswer } from '../services/live-answer.js'
import {
  approversColumn,
  artifactColumn,
  keyOf,
  StateCell,
  stateColumn,
  targetColumn,
  timeColumn,
} from './columns.js'
import { Running } from './running.js'

export function Targets({
  answer: { current, overtaken, hasMoreCurrent, releases, hasMoreReleases },
  under,
}: {
  readonly answer: DeploymentsAnswer
  /** Empty, or a target with a slash at its end. */
  readonly under: string
}) {
  const services = useLiveAnswer<ServiceList>('/services')
  const running = services.kind === 'ready' ? runningByTarget(services.value) : undefined
  const runningColumn: Column<{ readonly target: string; readonly which?: string }> = {
    title: 'Deployed',
    of: ({ target, which }) =>
      which !== 'previous' && running && <Running services={running.get(target)} />,
  }
  // What a target runs is said once, and not beside a version that it should not run.
  const currentRunningColumn: Column<MarkedDeployment> = {
    ...runningColumn,
    of: (row) => row.overtakenBy === undefined && runningColumn.of(row),
  }
  // A target whose only approval was revoked has no current version, and may still run it.
  const others = [...(running?.keys() ?? [])]
    .filter((target) => `${target}/`.startsWith(under))
    .filter((target) => [...current, ...releases].every((one) => one.target !== target))
    .map((target) => ({ target }))
  return (
    <>
      {current.length > 0 && (
        <Panel title="Current versions" class="deployments-current">
          <Table
            label="Current versions"
            columns={[
              targetColumn,
              artifactColumn,
              currentRunningColumn,
              approversColumn,
              timeColumn,
              stateColumn(current),
            ]}
            rows={current.flatMap((one) => [
              one,
              ...overtaken.filter(
                ({ target, overtakenBy }) => target === one.target && overtakenBy === one.changeId,
              ),
            ])}
            keyOf={keyOf}
          />
          {overtaken.length > 0 && <Notice tone="warn">{overtakenWarning}</Notice>}
          <p class="quiet small">
            The latest approval of each target that is not overtaken, and what its replicas say they
            run, if you may read their service.
            {hasMoreCurrent && ' Search for a target that has not been deployed to for long.'}
          </p>
        </Panel>
      )}
      {releases.length > 0 && (
        <Panel title="Releases">
          <Table
            label="Releases"
            columns={releaseColumns.toSpliced(3, 0, runningColumn)}
            rows={releaseRows(releases)}
            keyOf={({ target, which }) => `${target} ${which}`}
          />
          {hasMoreReleases && (
            <p class="quiet">There may be more targets. Choose one to see its releases.</p>
          )}
        </Panel>
      )}
      {others.length > 0 && (
        <Panel title="Other targets with replicas" class="deployments-current">
          <Table
            label="Other targets with replicas"
            columns={[targetColumn, runningColumn]}
            rows={others}
            keyOf={({ target }) => target}
          />
        </Panel>
      )}
    </>
  )
}

type Release = MarkedReleases['current'] & Readonly<Record<'target' | 'which', string>>

const releaseColumns: readonly Column<Release>[] = [
  targetColumn,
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
  approversColumn,
  timeColumn,
  {
    title: 'State',
    of: ({ state, emergency }) => (
      <StateCell emergency={emergency}>
        <Badge tone={state === 'active' ? 'good' : 'plain'}>{state}</Badge>
      </StateCell>
    ),
  },
]
