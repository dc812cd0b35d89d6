/** Marks the deployments that were emergencies or are overtaken. The history of a path tells neither. */
import { groupedBy } from '../../../base/grouped-by.js'
import {
  buildIn,
  evidenceIn,
  orderOf,
  productOf,
  shortDigest,
  whyOvertaken,
  type Contender,
  type OrderEvidence,
  type RecordedDeployment,
  type TargetReleases,
} from '../index.js'
import type { ChangeSummary, ChangeView } from '../../queries/index.js'
import { openContent } from '../../changes/index.js'

/** Null for an ordinary approval. */
export type Emergency = { readonly isRatified: boolean } | null

type Marked<Row> = Row & { readonly emergency: Emergency }

export type MarkedDeployment = Marked<RecordedDeployment> & {
  /** The change of the version that took effect while this one waited, and that the gate puts first. */
  readonly overtakenBy?: string
}

export interface MarkedReleases {
  readonly target: string
  readonly current: Marked<TargetReleases['current']>
  readonly previous: Marked<TargetReleases['current']> | null
}

export type DeployingChange = Pick<ChangeSummary, 'changeId' | 'kind' | 'openedIndex' | 'review'>

export function proposalEvidenceIn(change: ChangeView): OrderEvidence | undefined {
  const view = change.revisions.find(({ revision }) => revision === change.revision)
  if (view === undefined) return undefined
  return evidenceIn(change, openContent(view.envelope, view.detached))
}

/** Returns the deployments for which `markDeployments` needs evidence. Most had their turns, and need none. */
export function contestedAmong(
  deployments: readonly RecordedDeployment[],
  changes: readonly DeployingChange[],
): readonly Holding[] {
  const contests = contestsAmong(deployments, changes).filter(({ rivals }) => rivals.length > 0)
  return [...new Set(contests.flatMap(({ own, rivals }) => [own, ...rivals]))]
}

/** `deployments` has the newest first. `evidence` is found by the id of the change that approves a version. */
export function markDeployments(
  deployments: readonly RecordedDeployment[],
  changes: readonly DeployingChange[],
  evidence: ReadonlyMap<string, OrderEvidence | undefined>,
): readonly MarkedDeployment[] {
  const overtakers = overtakersAmong(contestsAmong(deployments, changes), evidence)
  return deployments.map((row) => {
    const overtakenBy = overtakers.get(row)?.changeId
    return { ...marked(row, changes), ...(overtakenBy !== undefined && { overtakenBy }) }
  })
}

/**
 * Returns for each target the latest version that the gate lets through, and the versions that it has overtaken and
 * that took effect last. Another artifact of the target does not hide such a pair. `deployments` has the newest first.
 */
export function currentAmong(
  deployments: readonly MarkedDeployment[],
): Readonly<Record<'current' | 'overtaken', readonly MarkedDeployment[]>> {
  const holding = deployments.filter(({ state }) => state === 'active')
  const targets = [...groupedBy(holding, ({ target }) => target).values()]
  const current = targets.flatMap((rows) => {
    const [latest, ...others] = [...groupedBy(rows, thingOf).values()].flatMap((versions) =>
      versions.slice(0, 1).map((last) => ({ last, ahead: overtakerOf(last, versions) })),
    )
    const contested = others.flatMap(({ ahead }) => ahead ?? [])
    return latest === undefined ? [] : [latest.ahead ?? latest.last, ...contested]
  })
  const overtaken = holding.filter((row) => overtakerOf(row, current) !== undefined)
  return { current, overtaken }
}

/** Names the version that has overtaken this one. Two builds can have the same name and tag. It is not escaped. */
export function overtakerName(
  row: MarkedDeployment,
  known: readonly MarkedDeployment[],
): string | undefined {
  const ahead = overtakerOf(row, known)
  return ahead && `${ahead.artifact.replace(/^.*\/(?=.)/, '')} ${shortDigest(ahead.digest)}`
}

export const overtakenWarning =
  'An overtaken version took effect after the one that overtook it, so its job may have deployed over that. Check what runs there.'

function overtakerOf(
  { overtakenBy, target, artifact }: MarkedDeployment,
  known: readonly MarkedDeployment[],
): MarkedDeployment | undefined {
  return known.find(
    (one) => one.changeId === overtakenBy && thingOf(one) === thingOf({ target, artifact }),
  )
}

export function markReleases(
  releases: readonly TargetReleases[],
  changes: readonly DeployingChange[],
): readonly MarkedReleases[] {
  return releases.map(({ target, current, previous }) => ({
    target,
    current: marked(current, changes),
    previous: previous && marked(previous, changes),
  }))
}

export function emergencyText({ isRatified }: NonNullable<Emergency>): string {
  return `emergency, ${isRatified ? '' : 'not '}ratified`
}

function marked<Row extends Pick<RecordedDeployment, 'author' | 'changeId'>>(
  row: Row,
  changes: readonly DeployingChange[],
): Marked<Row> {
  const change = changes.find(({ changeId }) => changeId === row.changeId)
  // What a rollback has restored has the id of the change that was undone.
  const isEmergency = row.author !== null && change?.kind === 'emergency'
  return {
    ...row,
    emergency: isEmergency ? { isRatified: change.review?.state === 'ratified' } : null,
  }
}

const thingOf = ({ target, artifact }: Pick<RecordedDeployment, 'target' | 'artifact'>): string =>
  `${target} ${productOf(artifact)}`

interface Holding {
  readonly row: RecordedDeployment
  readonly by: DeployingChange
}

interface Contest {
  readonly own: Holding
  /** The versions that took effect while it waited, the latest first. */
  readonly rivals: readonly Holding[]
}

/** The contests of each thing begin with its oldest version. */
function contestsAmong(
  deployments: readonly RecordedDeployment[],
  changes: readonly DeployingChange[],
): readonly Contest[] {
  const byId = new Map(changes.map((change) => [change.changeId, change]))
  const holding = deployments.flatMap((row) => {
    const by = byId.get(row.changeId)
    // What a rollback has restored has the id of another change.
    return row.state !== 'active' || row.author === null || by === undefined ? [] : { row, by }
  })
  return [...groupedBy(holding, ({ row }) => thingOf(row)).values()].flatMap((versions) =>
    versions.toReversed().map((own) => ({
      own,
      rivals: versions.filter(
        ({ row: { revision } }) => revision > own.by.openedIndex && revision < own.row.revision,
      ),
    })),
  )
}

function overtakersAmong(
  contests: readonly Contest[],
  evidence: ReadonlyMap<string, OrderEvidence | undefined>,
): ReadonlyMap<RecordedDeployment, RecordedDeployment> {
  const contenderOf = ({ row, by }: Holding): Contender => {
    const unsigned = { ancestors: [], goesBack: false, openedIndex: by.openedIndex }
    const version = { ...(evidence.get(by.changeId) ?? unsigned), build: buildIn(row) }
    return { by, version, revision: row.revision }
  }
  const isOvertaken = (own: Contender, other: Contender): boolean =>
    whyOvertaken(own, other, orderOf(own.version, other.version)) !== undefined
  const overtakers = new Map<RecordedDeployment, RecordedDeployment>()
  for (const { own, rivals } of contests) {
    const ahead = rivals.find((other) => isOvertaken(contenderOf(own), contenderOf(other)))?.row
    if (ahead !== undefined) overtakers.set(own.row, overtakers.get(ahead) ?? ahead)
  }
  return overtakers
}
