/** Prepares the releases of a change, and the approvals of their images, alike for the terminal, the page and MCP. */
import { readRelease, releaseTargetAt, type Release } from '../kubernetes/index.js'
import { counted } from '../../base/wording.js'
import { canonicalText } from '../../core/signing/index.js'
import { approvedBy, deploymentValue, imagesOfRelease } from '../deployments/index.js'
import type { WrittenContent } from '../differences/index.js'
import { escapeLine } from '../wording/index.js'
import { shownObjects, type ShownObject } from './release-objects.js'
import type { WrittenDiff } from './sentences.js'
import { sourceFacts, type SourceFact } from '../deployments/words/index.js'

export interface ShownRelease {
  /** Such as `Release of prod/shop: 2 objects changed, 33 unchanged.` */
  readonly summary: string
  readonly source: readonly SourceFact[]
  /** The objects that differ. */
  readonly objects: readonly ShownObject[]
}

export const sourceCaveat = 'The proposer names this source. Nothing proves it.'

export function unverifiedReleaseText(why: string): string {
  return `The old value is not verified, so every object is shown as new, and none as removed: ${why}.`
}

type Read = Release | { readonly why: string } | undefined

/** Returns undefined unless each existing side is a release, since otherwise a part of the diff would be hidden. */
export function shownRelease(item: WrittenDiff): ShownRelease | undefined {
  const [was, is] = sidesOf(item)
  const target = (is ?? was) === undefined ? null : releaseTargetAt(item.path)
  if (target === null || item.missing !== undefined) return undefined
  if ((was && 'why' in was) || (is && 'why' in is)) return undefined
  const objects = shownObjects(was?.objects ?? {}, is?.objects ?? {})
  const count = (edit: ShownObject['edit']): number =>
    objects.filter((object) => object.edit === edit).length
  const total = Object.keys(is?.objects ?? {}).length
  const counts = [
    ...(['removed', 'changed', 'added'] as const).map((edit) => [count(edit), edit] as const),
    [total - count('changed') - count('added'), 'unchanged'] as const,
  ]
    .filter(([number]) => number > 0)
    .map(([number, edit], at) => `${at === 0 ? counted(number, 'object') : number} ${edit}`)
  const what =
    was === undefined || counts.length === 0 ? counted(total, 'object') : counts.join(', ')
  return {
    summary: `Release of ${escapeLine(target)}: ${what}.`,
    source: sourceFacts(was?.source, is?.source),
    objects,
  }
}

/** Says how many fields of an object are not shown at first. Undefined if all are. */
export function foldedText({ fields, first }: ShownObject): string | undefined {
  const count = fields.length - first.length
  if (count === 0) return undefined
  return `${count}${first.length === 0 ? '' : ' more'} ${count === 1 ? 'field' : 'fields'}`
}

/** An old value that is not verified counts as absent. */
function sidesOf({ path, before, after, unverified }: WrittenDiff): readonly [Read, Read] {
  return [unverified === undefined ? releaseIn(path, before) : undefined, releaseIn(path, after)]
}

function releaseIn(path: string, content: WrittenContent | undefined): Read {
  const target = releaseTargetAt(path)
  if (target === null || content === undefined || content.kind === 'deleted') return undefined
  if (content.kind === 'sealed') return { why: 'it is sealed' }
  if (content.kind === 'missing') return { why: 'it is not available' }
  const read = readRelease(content.value, target)
  return read.kind === 'ok' ? read.release : read
}

export interface ReleaseContext {
  /** By path: the approvals that say no more than `image`, which is in the release at `release`. */
  readonly images: ReadonlyMap<string, { readonly release: string; readonly image: string }>
  /** By path: what is odd about a value. Such a value is shown in full. */
  readonly warnings: ReadonlyMap<string, string>
}

/** Relates the values of one change to each other. */
export function releaseContext(diff: readonly WrittenDiff[]): ReleaseContext {
  const images = new Map<string, { release: string; image: string }>()
  const warnings = new Map<string, string>()
  const releases = new Map<string, { path: string; digests: ReadonlySet<string> }>()
  for (const item of diff) {
    const [was, is] = sidesOf(item)
    if (is && 'why' in is) {
      warnings.set(item.path, `This is not a release, and nothing will apply it: ${is.why}.`)
      continue
    }
    if (was && 'why' in was) warnings.set(item.path, `The old value is not a release: ${was.why}.`)
    if (is) releases.set(is.target, { path: item.path, digests: digestsOf(is) })
  }
  for (const { path, before, after, unverified } of releases.size === 0 ? [] : diff) {
    const approval = after && 'value' in after ? approvedBy({ path, content: after }) : null
    if (approval === null || after === undefined || !('value' in after)) continue
    const { artifact, digest, target } = approval
    const release = releases.get(target)
    if (release === undefined) {
      warnings.set(path, `This approves an image for another target: ${escapeLine(target)}.`)
    } else if (!release.digests.has(digest)) {
      warnings.set(path, 'This approves an image that the release does not use.')
    } else if (before === undefined && unverified === undefined && !warnings.has(release.path)) {
      const bare = canonicalText(deploymentValue({ artifact, digest, target }))
      const image = `${escapeLine(artifact)}@${digest}`
      if (canonicalText(after.value) === bare) images.set(path, { release: release.path, image })
    }
  }
  return { images, warnings }
}

function digestsOf(release: Release): ReadonlySet<string> {
  return new Set(imagesOfRelease(release).map(({ digest }) => digest))
}

/** Returns the images that the change approves together with the release at `path`. */
export function approvedImages({ images }: ReleaseContext, path: string): readonly string[] {
  return [...images.values()].flatMap(({ release, image }) => (release === path ? image : []))
}

export function approvedImagesText({ length }: readonly string[]): string {
  return `It also approves ${counted(length, 'image')} of this release:`
}
