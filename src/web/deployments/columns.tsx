/** The columns that the lists of deployments share. */
import { Fragment, type ComponentChildren } from 'preact'
import { shortCommit, shortDigest } from '../../domain/deployments/index.js'
import {
  emergencyText,
  overtakerName,
  type Emergency,
  type MarkedDeployment,
} from '../../domain/deployments/words/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import { Signatures } from '../changes/change-table.js'
import { Badge } from '../parts/badge.js'
import type { Column } from '../parts/table.js'
import { Age } from '../parts/time.js'
import { UserText } from '../parts/user-text.js'
import { linkTo } from '../routes.js'
import { ReceiptButton } from '../values/receipt-button.js'

export const keyOf = ({ path, revision }: MarkedDeployment): string => `${path} ${revision}`

export const targetColumn: Column<Pick<MarkedDeployment, 'target'>> = {
  title: 'Target',
  of: ({ target }) => <a href={linkTo(['deployments'], { target })}>{escapeLine(target)}</a>,
}

export const approversColumn: Column<Pick<MarkedDeployment, 'approvers'>> = {
  title: 'Approved by',
  of: ({ approvers }) => <Signatures signed={approvers} missing={[]} />,
}

export const timeColumn: Column<Pick<MarkedDeployment, 'at'>> = {
  title: 'Took effect',
  of: ({ at }) => <Age ms={at} />,
}

/** A line breaks after a slash, and so not within the version. */
function Artifact({ of }: { readonly of: string }) {
  return escapeLine(of)
    .split(/(?<=\/)/)
    .map((part, at) => (
      <Fragment key={at}>
        {at > 0 && <wbr />}
        {part}
      </Fragment>
    ))
}

export const artifactColumn: Column<MarkedDeployment> = {
  title: 'Artifact',
  of: ({ changeId, artifact, digest, source: { commit, repository } }) => (
    <div>
      <span class="changes-title">
        <a href={linkTo(['changes', changeId])}>
          <Artifact of={artifact} />
        </a>
      </span>
      <span class="changes-facts">
        <code title={digest}>{shortDigest(digest)}</code>{' '}
        {commit !== undefined && (
          <span class="changes-path" title={escapeLine(`${repository ?? ''} ${commit}`.trim())}>
            commit <code>{escapeLine(shortCommit(commit))}</code>
          </span>
        )}
      </span>
    </div>
  ),
}

/** `known` are the deployments among which an overtaking one is looked up, to name its version. */
export const stateColumn = (known: readonly MarkedDeployment[]): Column<MarkedDeployment> => ({
  title: 'State',
  of: (deployment) => <DeploymentState deployment={deployment} known={known} />,
})

export const historyColumns = (
  rows: readonly MarkedDeployment[],
): readonly Column<MarkedDeployment>[] => [
  artifactColumn,
  targetColumn,
  {
    title: 'Proposed by',
    of: ({ author }) => (author === null ? 'a rollback' : escapeLine(author)),
  },
  approversColumn,
  timeColumn,
  stateColumn(rows),
  { title: 'Receipt', of: ({ changeId }) => <ReceiptButton changeId={changeId} /> },
]

export function StateCell({
  emergency,
  children,
}: {
  readonly emergency: Emergency
  readonly children: ComponentChildren
}) {
  return (
    <span class="deployments-state">
      {children}
      {emergency !== null && (
        <span class={emergency.isRatified ? 'tag' : 'tag warn'}>{emergencyText(emergency)}</span>
      )}
    </span>
  )
}

function DeploymentState({
  deployment,
  known,
}: {
  readonly deployment: MarkedDeployment
  readonly known: readonly MarkedDeployment[]
}) {
  const { state, ended, emergency, overtakenBy } = deployment
  const holding = overtakenBy === undefined ? 'good' : 'warn'
  return (
    <StateCell emergency={emergency}>
      <Badge tone={ended === null ? holding : 'plain'}>{state}</Badge>
      {ended !== null && (
        <a class="deployments-note" href={linkTo(['changes', ended.changeId])}>
          <Age ms={ended.at} />
          {ended.by.length > 0 && ` by ${escapeLine(ended.by.join(', '))}`}
        </a>
      )}
      {overtakenBy !== undefined && (
        <a class="deployments-note" href={linkTo(['changes', overtakenBy])}>
          but overtaken by <UserText of={overtakerName(deployment, known) ?? 'another version'} />
        </a>
      )}
    </StateCell>
  )
}
