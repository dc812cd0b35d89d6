/**
 * Proves from their signed bytes that two changes make the same edits in two environments. Their ids only claim it, and
 * an author can choose any id.
 */
import { firstOf, isAbortOnly, replacedBy, type ProposeBody } from '../../core/approval/index.js'
import { membersOf } from '../../base/unknown-json.js'
import { Environments } from '../environments/index.js'
import { readRelease, releaseTargetAt, type Release } from '../kubernetes/index.js'
import type { ChangeView } from '../queries/index.js'
import { canonicalText, compareCodeUnits, type Json } from '../../core/signing/index.js'
import {
  approvedBy,
  deploymentPath,
  deploymentValue,
  imagesOfRelease,
} from '../deployments/index.js'
import { valueIn, writtenAt, type SignedRevision } from '../differences/index.js'
import { groupLinked } from './linked-changes.js'

interface Found {
  readonly change: Pick<ChangeView, 'rules'>
  readonly opened: SignedRevision
}

interface Put {
  readonly path: string
  readonly value: Json
}

/** Puts each change together with those that follow it with the same edits, the first one first. */
export function groupSameEdits<T extends Found>(found: readonly T[]): readonly (readonly T[])[] {
  const rows = found.map((one) => {
    const { changeId, person } = one.opened.body
    return { changeId, author: person, one }
  })
  return groupLinked(rows).flatMap((claimed) => {
    const groups: T[][] = []
    for (const { one } of claimed) {
      const group = groups.find((some) => some.some((first) => repeats(one, first)))
      if (group === undefined) groups.push([one])
      else group.push(one)
    }
    return groups
  })
}

function repeats(second: Found, first: Found): boolean {
  if (firstOf(second.opened.body) !== first.opened.body.changeId) return false
  if (termsOf(first.opened.body) !== termsOf(second.opened.body)) return false
  const earlier = putsOf(first.opened)
  const later = putsOf(second.opened)
  if (earlier === undefined || later?.length !== earlier.length) return false
  const rules = [first, second].flatMap(({ change }) => change.rules.map(({ rule }) => rule))
  const environments = new Environments(rules)
  // The writes of a change are sorted by their paths.
  return earlier.every((put, at) => {
    const other = later[at]
    return other && environments.areCounterparts(put.path, other.path) && isSameValue(put, other)
  })
}

/** These fields name or explain a change, hold it back, or follow from the rules of its environment. All others must be equal. */
const ownFields: ReadonlySet<string> = new Set<keyof ProposeBody>([
  'changeId',
  'revision',
  'previousDigest',
  'keyId',
  'notAfter',
  'title',
  'rationaleDigest',
  'ticket',
  'requestedBy',
  'provenance',
  'ops',
  'base',
  'asserts',
  'dependsOn',
  'stages',
  'standing',
])

function termsOf(body: ProposeBody): string {
  const terms = {
    ...body,
    // This is how a change with stages says that it has no rollback.
    ...(isAbortOnly(body) && { rollback: { plan: 'none' } }),
    replaces: replacedBy(body) ?? null,
  }
  const shared = Object.entries(terms).filter(([name]) => !ownFields.has(name))
  return canonicalText(Object.fromEntries(shared) as Json)
}

/**
 * Returns undefined unless each write is a value that can be compared. The images of a release are left out, because
 * each target approves only those that are new to it.
 */
function putsOf({ body, values }: SignedRevision): readonly Put[] | undefined {
  const puts = [...writtenAt(body.ops, values)].flatMap(([path, content]) => {
    const value = valueIn(content)
    return value === undefined ? [] : { path, value }
  })
  if (puts.length < body.ops.length || body.rollback?.ops !== undefined) return undefined
  const images = new Map(
    puts
      .flatMap((put) => releaseIn(put) ?? [])
      .flatMap(imagesOfRelease)
      .map((image) => [deploymentPath(image), canonicalText(deploymentValue(image))]),
  )
  return puts.filter(({ path, value }) => images.get(path) !== canonicalText(value))
}

function releaseIn({ path, value }: Put): Release | undefined {
  const target = releaseTargetAt(path)
  const read = target === null ? undefined : readRelease(value, target)
  return read?.kind === 'ok' ? read.release : undefined
}

function isSameValue(one: Put, other: Put): boolean {
  const release = releaseIn(one)
  const otherRelease = releaseIn(other)
  if (release ?? otherRelease)
    return !!release && !!otherRelease && isSameRelease(release, otherRelease)
  return meaningOf(one) === meaningOf(other)
}

/** The approval of a digest names its target, which is meant to differ. */
function meaningOf({ path, value }: Put): string {
  const deployment = approvedBy({ path, content: { kind: 'value', value } })
  return canonicalText(
    deployment ? { deploys: deploymentValue({ ...deployment, target: '' }) } : { value },
  )
}

/** One namespace may take the place of one other, as with `--then-namespace`. */
function isSameRelease(one: Release, other: Release): boolean {
  const objects = objectsOf(one)
  const others = objectsOf(other)
  const moves = objects.flatMap(({ namespace }, at) =>
    namespace === others[at]?.namespace ? [] : JSON.stringify([namespace, others[at]?.namespace]),
  )
  return (
    objects.length === others.length &&
    objects.every(({ text }, at) => text === others[at]?.text) &&
    new Set(moves).size <= 1
  )
}

function objectsOf({ objects }: Release): readonly { namespace: unknown; text: string }[] {
  return Object.values(objects)
    .map((object) => {
      const { namespace, ...metadata } = membersOf(object['metadata'])
      return { namespace, text: canonicalText({ ...object, metadata: metadata as Json }) }
    })
    .sort((a, b) => compareCodeUnits(a.text, b.text))
}
