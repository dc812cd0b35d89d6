/** The current and the previous release of each target. */
import {
  releaseRows,
  shortCommit,
  shortDigest,
  type TargetReleases,
} from '../../client/deployments/index.js'
import { escapeLine } from '../../client/review/index.js'
import { Signatures } from '../changes/change-table.js'
import { Badge } from '../parts/badge.js'
import { Panel } from '../parts/layout.js'
import { Table, type Column } from '../parts/table.js'
import { Age } from '../parts/time.js'
import { linkTo } from '../routes.js'

type Row = ReturnType<typeof releaseRows>[number]

export function Releases({
  releases,
  hasMore,
}: {
  readonly releases: readonly TargetReleases[]
  readonly hasMore: boolean
}) {
  if (releases.length === 0) return null
  return (
    <Panel title="Releases">
      <Table label="Releases" columns={columns} rows={releaseRows(releases)} keyOf={keyOf} />
      {hasMore && <p class="quiet">There may be more targets. Choose one to see its releases.</p>}
    </Panel>
  )
}

const keyOf = ({ target, which }: Row): string => `${target} ${which}`

const columns: readonly Column<Row>[] = [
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
  { title: 'When', of: ({ at }) => <Age ms={at} /> },
  {
    title: 'State',
    of: ({ state }) =>
      state === 'active' ? <Badge tone="good">{state}</Badge> : <Badge>{state}</Badge>,
  },
]
