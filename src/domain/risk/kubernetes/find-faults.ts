/** Runs the rules about releases (docs/reference/findings.md#releases). Their work is linear in the size of the values. */
import { harmText } from '../../wording/index.js'
import { releaseTargetAt, type Release } from '../../kubernetes/index.js'
import { shortId } from '../../../base/short-id.js'
import { lookBack } from '../look-back.js'
import { memberOf } from '../changes/differences.js'
import { findingAt } from '../changes/wording.js'
import { isSame, severities, type RiskEdit, type Finding, type Subject } from '../subject.js'
import { didHarm } from '../values/accepted-values.js'
import { checkApplying } from './applying.js'
import { imagesOf, isApproval, neededApprovals, podsOf, releaseAt } from './changed-releases.js'
import { checkKept, checkRemoved } from './objects.js'
import { checkPod, registryOf, type PlacedPod } from './pods.js'
import { checkBinding, checkRole, newGrantBudget, type GrantBudget } from './rbac.js'

export function findReleaseFaults({
  edits,
  history,
}: Pick<Subject, 'edits' | 'history'>): readonly Finding[] {
  const budget = newGrantBudget()
  return [...edits.flatMap((edit) => checkEdit(edit, budget)), ...checkApprovals(edits, history)]
}

/** Returns the findings that an author should hear of before anybody is asked to sign. */
export function findApplyFaults(edit: RiskEdit): readonly Finding[] {
  const aboutApplying = /^release\.(hook|duplicate|strategy|immutable|replicas|selector)$/
  return checkEdit(edit, newGrantBudget()).filter(({ ruleId }) => aboutApplying.test(ruleId))
}

function checkEdit({ path, before, after }: RiskEdit, budget: GrantBudget): readonly Finding[] {
  if (releaseTargetAt(path) === null) return []
  const old = releaseAt(path, before)
  const release = releaseAt(path, after)
  if (after !== undefined && release === undefined) {
    const message = 'the value is not a release, so nothing will apply it'
    const advice = 'Propose a release with `countersign gate --manifest`.'
    return [{ ruleId: 'release.invalid', severity: 'medium', path, message, advice }]
  }
  return [...checkObjects(old, release, budget)].map(([key, { at, ...wording }]) =>
    findingAt({ path, inside: at === '' ? key : `${key}.${at}` }, wording),
  )
}

function* checkObjects(
  old: Release | undefined,
  release: Release | undefined,
  budget: GrantBudget,
): Generator<readonly [key: string, PlacedPod]> {
  const registries = new Set(imagesOf(old).map(registryOf))
  // A first release describes what may have been running for years.
  const grave = old === undefined ? 'medium' : 'high'
  for (const key of Object.keys({ ...old?.objects, ...release?.objects })) {
    const [was, is] = [old, release].map((side) => memberOf(side?.objects, key)) as Sides
    if (isSame(was, is)) continue
    const kind = key.slice(0, key.indexOf('/'))
    const found: Iterable<PlacedPod>[] = []
    if (was && !is) found.push(checkRemoved(kind, was))
    if (was && is) found.push(checkKept(kind, was, is))
    if (is) found.push(checkApplying(kind, was, is))
    for (const pod of podsOf(is)) {
      const earlier = podsOf(was).find(({ at }) => at === pod.at)
      found.push(checkPod(earlier, pod, registries))
    }
    if (is && /^(Cluster)?Role(Binding)?\.rbac\.authorization\.k8s\.io$/.test(kind)) {
      const check = kind.includes('Binding') ? checkBinding : checkRole
      found.push(check(was ?? {}, is, grave, budget))
    }
    for (const some of found) for (const placed of some) yield [key, placed]
  }
}

type Sides = [Release['objects'][string] | undefined, Release['objects'][string] | undefined]

function checkApprovals(
  edits: readonly RiskEdit[],
  history: Subject['history'],
): readonly Finding[] {
  const needed = neededApprovals(edits)
  if (needed === undefined) return []
  const approved = new Set(edits.filter(isApproval).map(({ path }) => path))
  const others = [...approved]
    .filter((path) => !needed.has(path))
    .map((path): Finding => ({
      ruleId: 'release.other-image',
      severity: 'medium',
      path,
      message: 'approves an image that no release of this change uses on that target',
      advice: 'Ask for it in a change of its own.',
    }))
  // After a bad release most of its images are proposed again, and only one of them was at fault.
  const failed = history.filter(didHarm).findLast((past) => {
    const images = past.edits.filter(isApproval)
    return images.length > 0 && images.every(({ path }) => approved.has(path))
  })
  if (failed === undefined) return others
  const id = shortId(failed.changeId)
  return [
    ...others,
    {
      ruleId: 'release.failed-images',
      severity: 'medium',
      message: `It approves every image of change ${id} again, which ${harmText(failed.outcome === 'blamed')}.`,
      advice: `${lookBack(failed, failed.edits[0]?.path ?? '/')} Say in your reason what is different now.`,
    },
  ]
}

/** The general rules that speak about the same fields as those of this folder. */
const overlapping = /^(quantity\.(cut|zero)|removed\.safeguard|security\.privileged)$/

/** Returns `own`, and those of `general` that say more about their field. One mistake is scored once. */
export function withReleaseFaults(
  general: readonly Finding[],
  own: readonly Finding[],
): readonly Finding[] {
  const fieldOf = ({ path = '', message }: Finding): string =>
    `${path} ${message.slice(0, message.indexOf(': '))}`
  const rankOf = ({ severity }: Finding): number => severities.indexOf(severity)
  const said = new Map(own.map((finding) => [fieldOf(finding), rankOf(finding)]))
  const isRepeat = (finding: Finding): boolean =>
    overlapping.test(finding.ruleId) && rankOf(finding) <= (said.get(fieldOf(finding)) ?? -1)
  return [...own, ...general.filter((finding) => !isRepeat(finding) && !isAboutRole(finding))]
}

/** The general rule compares each list of a role alone, and takes regrouped rights for new ones. */
function isAboutRole({ ruleId, path = '', message }: Finding): boolean {
  // eslint-disable-next-line local/no-sentence-matching -- This is the object's name. A finding is signed, and has no field for it.
  const isRole = /^(Cluster)?Role\.rbac\.authorization\.k8s\.io\//.test(message)
  return ruleId === 'security.wider-access' && isRole && releaseTargetAt(path) !== null
}
