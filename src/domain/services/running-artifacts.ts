/** Words the images and versions that replicas run, for the views of services and of deployments. */
import { groupedBy } from '../../base/grouped-by.js'
import { truncate } from '../../base/wording.js'
import { shortDigest, splitTag } from '../deployments/index.js'
import type {
  ReportedArtifact,
  RunningArtifact,
  RunningArtifacts,
  ServiceCell,
  ServiceList,
  ServiceRow,
  ServiceReplica,
} from '../queries/index.js'
import { escapeLine, type Phrase } from '../wording/index.js'
import { quotedText } from '../rollouts/words/index.js'
import { shareText } from './service-texts.js'

const briefMax = { lines: 3, name: 80 }

/** The table has the digest only where the name does not tell the version. */
export function artifactText(
  { name, digest }: ReportedArtifact,
  { deployments = [], waiting, artifacts }: ServiceCell,
  isBrief: boolean,
  show: (name: string, isBrief: boolean) => string = escapeLine,
): string {
  const shown = (whole: string): string => (isBrief ? whole.replace(/^.*\/(?=.)/, '') : whole)
  if (digest === undefined) return show(shown(name), isBrief)
  const others: readonly ReportedArtifact[] = [
    ...deployments,
    ...waiting.flatMap(({ deploys }) => deploys ?? []),
    ...(artifacts?.listed ?? []),
  ]
  const isClear =
    splitTag(name).tag !== '' &&
    others.every((one) => (one.digest ?? digest) === digest || shown(one.name) !== shown(name))
  const short = escapeLine(shortDigest(digest))
  if (name === '' || name === short) return short
  return isBrief && isClear
    ? show(shown(name), isBrief)
    : `${show(shown(name), isBrief)} (${short})`
}

/** Without quotes, a replica could add words such as "as approved" to its own line. */
function reportedName(whole: string, isBrief: boolean): string {
  const name = isBrief ? truncate(whole, briefMax.name) : whole
  return /^[\w.:/@+-]+$/.test(name) ? name : quotedText(name)
}

/** Returns the short name of what one replica runs. */
export function replicaArtifactText(
  { artifact, environment }: ServiceReplica,
  { cells }: Pick<ServiceRow, 'cells'>,
): string {
  const cell = cells.find((one) => one.environment === environment)
  return artifact && cell ? artifactText(artifact, cell, true, reportedName) : 'not reported'
}

const differences: Readonly<
  Record<Exclude<RunningArtifact['state'] & string, 'approved'>, string>
> = {
  superseded: 'another version was approved since',
  unapproved: 'its digest is not approved',
  revoked: 'its approval was revoked',
  'rolled-back': 'its approval was rolled back',
  ended: 'its approval has ended',
}

function comparisonOf(
  { state, digest }: RunningArtifact,
  { deployments }: ServiceCell,
  isBrief: boolean,
): Phrase {
  if (state === 'approved') return ', as approved'
  if (state !== undefined)
    return [', which ', { as: 'warning', text: `differs: ${differences[state]}` }]
  if (deployments === undefined) return ''
  const why = digest === undefined ? 'no digest is reported' : 'no approval has its name or digest'
  return isBrief ? ', not compared' : `, not compared: ${why}`
}

export interface RunningLines {
  readonly lines: readonly Phrase[]
  /** Counts the versions that are left out, as in `and 2 more`. */
  readonly more?: string
}

export function runningPhrases(cell: ServiceCell, isBrief: boolean): RunningLines {
  const { artifacts, deployments, units: known, isPartial, folder } = cell
  if (artifacts === undefined) {
    // An agent that applies a release does not run its images.
    const isMissed = deployments !== undefined && known > 0 && !isPartial && folder.endsWith('/')
    return { lines: isMissed && !isBrief ? ['not reported'] : [] }
  }
  const { units: all, unreported, total } = artifacts
  const listed = artifacts.listed.slice(0, isBrief ? briefMax.lines : undefined)
  const lines: Phrase[] = listed.map((one) => [
    `${shareText(one.units, all)} ${one.units === 1 ? 'runs' : 'run'} `,
    artifactText(one, cell, isBrief, reportedName),
    comparisonOf(one, cell, isBrief),
  ])
  if (unreported > 0)
    lines.push(
      `${shareText(unreported, all)} ${unreported === 1 ? 'reports' : 'report'} no version`,
    )
  return { lines, ...(total > listed.length && { more: `and ${total - listed.length} more` }) }
}

/** What the replicas of one service run, beside the approvals of one of its targets. */
export interface RunningAtTarget extends RunningLines {
  readonly service: string
  readonly environment: string
  readonly artifacts: RunningArtifacts
  /** The short names of the target's newest versions whose approval holds. They are safe to print. */
  readonly approved: readonly string[]
}

/** Returns the services that report what they run, for each target that has approvals. It is sorted by target. */
export function runningByTarget({
  services,
}: ServiceList): ReadonlyMap<string, readonly RunningAtTarget[]> {
  const found = services.flatMap(({ name, cells }) =>
    cells.flatMap((cell) => targetsOf(cell).flatMap((target) => runningAt(target, name, cell))),
  )
  const keyOf = ({ target, service }: (typeof found)[number]): string => `${target} ${service}`
  found.sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1))
  return groupedBy(found, ({ target }) => target)
}

function targetsOf({ deployments = [], artifacts }: ServiceCell): readonly string[] {
  return [
    ...new Set([...deployments, ...(artifacts?.listed ?? [])].flatMap((one) => one.target ?? [])),
  ]
}

/** A service may have several targets. What was compared with another one is left out. */
function runningAt(
  target: string,
  service: string,
  cell: ServiceCell,
): readonly (RunningAtTarget & { readonly target: string })[] {
  const { environment, deployments = [], artifacts: all } = cell
  const listed = all?.listed.filter((one) => (one.target ?? target) === target) ?? []
  if (all === undefined || listed.length === 0) return []
  const artifacts = { ...all, listed, total: all.total - all.listed.length + listed.length }
  const approved = deployments
    .filter((one) => one.target === target && one.kind === 'artifact' && one.state === 'approved')
    .map((one) => artifactText(one, cell, true))
  const lines = runningPhrases({ ...cell, artifacts }, true)
  return [{ target, service, environment, artifacts, approved, ...lines }]
}
