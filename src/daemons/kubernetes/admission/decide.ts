/**
 * Decides one Kubernetes admission review, synchronously, from the review and the local copy of the approvals. It never
 * waits for the network. A dry run gets the same answer, because deciding has no side effects.
 */
import {
  builtInKinds,
  imagesIn,
  noImages,
  type ImageFields,
  type ImageUse,
} from '../../../domain/kubernetes/index.js'
import { membersOf } from '../../../base/unknown-json.js'
import { escapeLine, escapeSentence } from '../../../domain/wording/index.js'
import { checkImage, copyAge, nameReader, type ImageVerdict } from './check-image.js'
import { holdToRelease, type Passed } from './hold-to-release.js'
import { isNamedIn } from '../../../domain/kubernetes/comparison/index.js'
import { onlyWarns } from './policy.js'
import { policyIfStale, type AdmissionState, type PolicyState } from './state.js'
import { admissionLimits } from './limits.js'
import { editsTemplate } from './review-parts.js'
import { tooManyValues, type AdmissionAnswer, type AdmissionReview } from './review.js'

const { imagesMax, imagesShownMax, imageLengthMax, valuesReadMax } = admissionLimits

/** The reasons to admit an object, weakest first. */
export const allowingReasons = [
  'warn-only',
  'fail-open',
  'replacement',
  'exception',
  'approved',
  'unchanged',
  'no-images',
] as const

export const denyingReasons = [
  ...(['not-approved', 'revoked', 'tag', 'invalid-image', 'no-target', 'restricted'] as const),
  ...(['fail-closed', 'starting', 'no-policy', 'unknown-kind', 'invalid-object'] as const),
  'not-released' as const,
]

type Allowing = (typeof allowingReasons)[number]
type Denying = (typeof denyingReasons)[number]

export interface AdmissionDecision extends AdmissionAnswer {
  readonly reason: Allowing | Denying
  /** The images that are new in the object. */
  readonly images: readonly CheckedImage[]
}

interface CheckedImage extends ImageUse {
  readonly reason: Checked['verdict']['reason']
  readonly changeId?: string
}

interface Checked extends ImageUse {
  readonly verdict: ImageVerdict | Replacement
}

interface Replacement {
  readonly allowed: true
  readonly reason: 'replacement'
  readonly why: string
}

/** Returns the image fields of a kind, or undefined if it is neither built in nor in the policy. */
export function imageFieldsOf(kind: string, { state }: AdmissionState): ImageFields | undefined {
  const ofPolicy = state.kind === 'active' ? state.policy.kinds.get(kind) : undefined
  return builtInKinds.get(kind) ?? ofPolicy ?? (kind === 'ConfigMap' ? noImages : undefined)
}

export interface FinalDecision extends AdmissionDecision {
  /** The reason of the denial that became a warning. */
  readonly wouldDeny?: AdmissionDecision['reason']
}

/** Turns a denial into warnings in the namespaces of `warnOnly`. Without a valid policy, the denial stands. */
export function decideOrWarn(review: AdmissionReview, current: AdmissionState): FinalDecision {
  const decision = decide(review, current)
  const { state, policyPath } = current
  if (decision.allowed || state.kind !== 'active' || !onlyWarns(state.policy, review.namespace)) {
    return decision
  }
  // Kubernetes drops a warning that has a line break.
  const warnings = [
    `This would be denied, but ${policyPath} only warns here.`,
    ...decision.message.split('\n'),
    ...decision.warnings,
  ]
  const wouldDeny = decision.reason
  return { ...decision, allowed: true, reason: 'warn-only', wouldDeny, message: '', warnings }
}

export function decide(review: AdmissionReview, current: AdmissionState): AdmissionDecision {
  const { operation, kind, object, namespace } = review
  if (operation === 'DELETE' || operation === 'CONNECT') return allow('no-images')
  if (object === tooManyValues) {
    const what = `more than ${valuesReadMax} values in its containers, volumes and images`
    return deny('invalid-object', `The object has ${what}. Split it.`)
  }
  if ((operation !== 'CREATE' && operation !== 'UPDATE') || membersOf(object) !== object) {
    return deny('invalid-object', 'The review does not create or update an object.')
  }
  const { state, policyPath } = current
  const fields = imageFieldsOf(kind, current)
  if (fields === undefined) {
    if (state.kind !== 'active') return withoutPolicy(state.kind, policyPath)
    const next = `Add it to \`kinds\` in ${policyPath}, or remove it from the rules of the webhook.`
    return deny('unknown-kind', `It is not known where ${kind} has its images. ${next}`)
  }

  // Without the policy it is not known which ConfigMaps belong to a release.
  if (kind === 'ConfigMap' && state.kind === 'starting')
    return withoutPolicy(state.kind, policyPath)

  // Unchanged images are not checked again, so that finalizers can still be removed after a revocation or in an outage.
  // But an edit of a pod template replaces the pods, and so it is checked as they will be.
  const uses = imagesIn(object, fields)
  const before = operation === 'UPDATE' ? imagesIn(review.oldObject, fields) : null
  const isNew = before === null || (kind !== 'Pod' && editsTemplate(review, fields))
  const kept = new Set(isNew ? [] : before.map(keyOf))
  const added = uses.filter((use) => use.image === null || !kept.has(keyOf(use)))
  const ofRelease = holdToRelease(review, isNew || added.length > 0, current)
  if (!ofRelease.allowed)
    return { ...deny(ofRelease.reason, ''), message: escapeLine(ofRelease.why) }
  const fresh = ofRelease.isRevived === true ? uses : added
  if (uses.length === 0) {
    if (fields.optional === true || before?.length === 0)
      return withRelease(allow('no-images'), ofRelease)
    const where = [...fields.podSpecs, ...fields.images].join(', ')
    const next = `Correct the object, or its entry of \`kinds\` in ${policyPath}.`
    return deny('invalid-object', `This ${kind} has no image at ${where}. ${next}`)
  }
  if (fresh.length > imagesMax) {
    return deny('invalid-object', `The object has more than ${imagesMax} new images.`)
  }
  if (state.kind !== 'active') {
    return fresh.length === 0 ? allow('unchanged') : withoutPolicy(state.kind, policyPath)
  }
  const check = (use: ImageUse, isReplacement = false): Checked => {
    const verdict = checkImage(use.image, namespace, state.policy, current)
    if (verdict.reason !== 'revoked' || !isReplacement) return { ...use, verdict }
    const why = `${verdict.why} It is admitted as a replacement until its workload is updated.`
    return { ...use, verdict: { allowed: true, reason: 'replacement', why } }
  }
  if (fresh.length > 0) {
    const checked = fresh.map((use) => check(use, ofRelease.isReplacement))
    return withRelease(conclude(checked, current), ofRelease)
  }

  // Warn now: this object's pods are checked later, and their denial would show only in its events.
  const doomed = kind === 'Pod' ? [] : uses.slice(0, imagesMax)
  const areReplaced = isNamedIn(state.policy.releases?.namespaces, namespace)
  const warnings = doomed.flatMap((use) => {
    const { place, verdict } = check(use, areReplaced)
    if (verdict.reason === 'replacement') return [line(place, verdict.why)]
    return verdict.allowed ? [] : [line(place, `New pods will be denied. ${verdict.why}`)]
  })
  return { ...allow('unchanged'), warnings: truncated(warnings) }
}

/** Adds what the comparison with the release found to the decision about the images. */
function withRelease(
  decision: AdmissionDecision,
  { changeId, despite }: Passed,
): AdmissionDecision {
  if (!decision.allowed) return decision
  const reasons = [decision.reason, despite?.reason, changeId === undefined ? null : 'approved']
  return {
    ...decision,
    reason: allowingReasons.find((each) => reasons.includes(each)) ?? decision.reason,
    changes: [...new Set([...decision.changes, changeId ?? []].flat())],
    warnings: [...(despite === undefined ? [] : [despite.why]), ...decision.warnings],
  }
}

/** The key includes the container, so that a revoked image running in one container cannot start in another. */
function keyOf({ place, image }: ImageUse): string {
  return JSON.stringify([place, image])
}

function conclude(checked: readonly Checked[], current: AdmissionState): AdmissionDecision {
  const images = checked.map(({ place, image, verdict }) => ({
    place: shortPlace(place),
    image: image?.slice(0, imageLengthMax) ?? null,
    reason: verdict.reason,
    ...(verdict.reason === 'approved' && { changeId: verdict.changeId }),
  }))
  const isStale = policyIfStale(current) !== null
  const aged = `${copyAge(current)}. Newer approvals and revocations are not known.`
  const denials = checked.flatMap(({ place, verdict }) =>
    verdict.allowed ? [] : [{ place, ...verdict }],
  )
  const [first] = denials
  if (first !== undefined) {
    const lines = truncated(denials.map(({ place, why, next }) => line(place, `${why} ${next}`)))
    const all = isStale && first.reason !== 'fail-closed' ? [aged, ...lines] : lines
    return { ...deny(first.reason, ''), message: all.join('\n'), images }
  }
  const reason = allowingReasons.find((each) => images.some((one) => one.reason === each))
  const changes = [...new Set(images.flatMap(({ changeId }) => changeId ?? []))]
  const warnings = truncated(
    checked.flatMap(({ place, verdict }) => ('why' in verdict ? [line(place, verdict.why)] : [])),
  )
  return {
    ...allow(reason ?? 'approved'),
    images,
    changes,
    warnings: isStale && changes.length > 0 ? [aged, ...warnings] : warnings,
  }
}

/** The policy's faults go only to the log, because the person who deploys may not be allowed to read the policy. */
function withoutPolicy(
  kind: Exclude<PolicyState['kind'], 'active'>,
  path: string,
): AdmissionDecision {
  switch (kind) {
    case 'starting':
      return deny('starting', 'The webhook does not have the approvals yet. Try again shortly.')
    case 'restricted':
      return deny('restricted', `The webhook may not read its policy ${path}. ${nameReader}`)
    case 'missing':
      return deny('no-policy', `There is no admission policy at ${path}. ${proposePolicy(path)}`)
    case 'invalid':
      return deny('no-policy', `The admission policy ${path} is not valid. ${proposePolicy(path)}`)
  }
}

function proposePolicy(path: string): string {
  return `Check one with \`countersign admission check FILE\`, then run: countersign propose --set-file ${path}=FILE`
}

/** Escapes the line, because kubectl prints it to a terminal and the object's author chose the names in it. */
function line(place: string, text: string): string {
  return escapeLine(`${shortPlace(place)}: ${text}`)
}

function shortPlace(place: string): string {
  return place.slice(0, 200)
}

function truncated(lines: readonly string[]): readonly string[] {
  const more = lines.length - imagesShownMax
  return more > 0 ? [...lines.slice(0, imagesShownMax), `And ${more} more.`] : lines
}

const nothing = { warnings: [], changes: [], images: [] } as const

function allow(reason: Allowing): AdmissionDecision {
  return { allowed: true, reason, message: '', ...nothing }
}

function deny(reason: Denying, message: string): AdmissionDecision {
  return { allowed: false, reason, message: escapeSentence(message), ...nothing }
}
