/** Counts the images and versions that replicas say they run, and compares them with the approvals. Only a digest is evidence. */
import { deploymentsPrefix } from '../../../core/approval/index.js'
import { filterInSteps, groupInSteps, sortInSteps } from '../../../base/lists-in-steps.js'
import type { Steps } from '../../../base/steps.js'
import { deploymentPath, isDigest, productOf, splitTag } from '../../deployments/index.js'
import type { KnownReplica } from '../../rollouts/index.js'
import { compareCodeUnits } from '../../../core/signing/index.js'
import type { ReadFilter } from '../access/read-filter.js'
import { approvalAt, approvalsOf, type FleetApproval, type FleetApprovals } from './approvals.js'
import type { Folders } from './folders.js'
import type { FleetMember } from './members.js'
import type { ReportedArtifact, RunningArtifact, RunningArtifacts } from './types.js'

type Comparison = Pick<RunningArtifact, 'state' | 'target'>

/** A report would reveal a restricted deployment, or a tag that is a restricted setting. */
export function seesArtifacts(
  { seesAllOf }: ReadFilter,
  { folder, targets }: FleetMember,
): boolean {
  return [folder, ...targets.map((target) => `${deploymentsPrefix}${target}/`)].every(seesAllOf)
}

export function artifactOf(replica: KnownReplica): ReportedArtifact | undefined {
  const text = replica.artifact ?? ''
  return text === '' ? undefined : parseArtifact(text)
}

function parseArtifact(text: string): ReportedArtifact {
  const at = text.lastIndexOf('@')
  const digest = text.slice(at + 1)
  return isDigest(digest) ? { name: text.slice(0, Math.max(at, 0)), digest } : { name: text }
}

const isHeard = ({ presence, problem }: KnownReplica): boolean =>
  presence === 'reporting' && problem?.kind !== 'silent'

export function* countArtifacts(
  folders: Folders,
  targets: readonly string[],
  all: readonly { readonly unit: KnownReplica }[],
  itemsMax: number,
): Steps<RunningArtifacts | undefined> {
  const heard = yield* filterInSteps(all, ({ unit }) => isHeard(unit))
  const byText = yield* groupInSteps(heard, ({ unit }) => unit.artifact ?? '')
  const found: RunningArtifact[] = []
  for (const [text, { length: units }] of byText) {
    if (text === '') continue
    const artifact = parseArtifact(text)
    found.push({ ...artifact, units, ...(yield* compare(folders, targets, artifact)) })
    yield 0
  }
  if (found.length === 0) return undefined
  const sorted = yield* sortInSteps(found, differingFirst)
  return {
    units: heard.length,
    unreported: byText.get('')?.length ?? 0,
    listed: sorted.slice(0, itemsMax),
    total: found.length,
  }
}

const differs = ({ state = 'approved' }: RunningArtifact): boolean => state !== 'approved'

/** The list is cut short, which must not hide a difference. */
const differingFirst = (a: RunningArtifact, b: RunningArtifact): number =>
  Number(differs(b)) - Number(differs(a)) || b.units - a.units || compareCodeUnits(a.name, b.name)

/** Services that share a folder may be deployed to other targets. So a target counts only if it knows the digest or the name. */
function* compare(
  folders: Folders,
  targets: readonly string[],
  { name, digest }: ReportedArtifact,
): Steps<Comparison> {
  if (digest === undefined) return {}
  let lacking: Comparison | undefined
  for (const target of targets) {
    const approvals = yield* approvalsOf(folders.current, target)
    const own = approvalAt(folders.current().state, target, deploymentPath({ target, digest }))
    if (own !== undefined) {
      const { state } = own.deployment
      const isOld = state === 'approved' && isSuperseded(own, approvals)
      return { target, state: isOld ? 'superseded' : state }
    }
    if (namesIn(approvals).some((one) => splitTag(one).name === splitTag(name).name))
      lacking ??= { target, state: 'unapproved' }
    yield 0
  }
  return lacking ?? {}
}

function namesIn({ artifacts, release }: Readonly<FleetApprovals>): readonly string[] {
  return [
    ...artifacts.map(({ deployment }) => deployment.name),
    ...(release?.images ?? []).map(({ artifact }) => artifact),
  ]
}

/**
 * A release may go back to an image that was approved long ago, so its images are as new as it is. If two versions took
 * effect in another order than they were proposed, as after a hotfix, either may run.
 */
function isSuperseded(
  own: FleetApproval,
  { artifacts, release }: Readonly<FleetApprovals>,
): boolean {
  const { name, digest } = own.deployment
  const isRival = (other: string): boolean => productOf(other) === productOf(name)
  const current = release?.deployment.state === 'approved' ? release : undefined
  const images = current?.images ?? []
  const isReleased = images.some((image) => image.digest === digest)
  const isReplaced = !isReleased && images.some(({ artifact }) => isRival(artifact))
  if (isReplaced && own.revision < (current?.revision ?? 0)) return true
  const since = (isReleased ? current : undefined) ?? own
  return artifacts.some(
    ({ deployment: other, revision, openedIndex }) =>
      other.state === 'approved' &&
      other.digest !== digest &&
      isRival(other.name) &&
      revision > since.revision &&
      openedIndex > since.openedIndex,
  )
}
