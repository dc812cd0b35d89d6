/** What a release runs, and whether a value or a receipt approves it. */
import { imagesOfObject, readRelease, releasePath, type Release } from '../../kubernetes/index.js'
import { encodeCanonical, sha256Hex } from '../../signing/index.js'
import type { Deployment } from './document.js'
import { readReference, shortDigest, type DeploymentKey, type Digest } from './names.js'
import type { Entry, EntryVerdict } from './verdict.js'

/** Identifies a release by its objects. The source is left out, because two commits can render the same manifest. */
export function releaseDigest({ objects }: Pick<Release, 'objects'>): Digest {
  return `sha256:${sha256Hex(encodeCanonical(objects))}`
}

/** Returns one approval for each digest that the release runs, under the first of its names. */
export function imagesOfRelease({ target, objects }: Release): readonly Deployment[] {
  const images = Object.values(objects).flatMap((object) => imagesOfObject(object))
  const byDigest = new Map<Digest, Deployment>()
  const texts: string[] = images.flatMap(({ image }) => image ?? [])
  for (const text of texts.sort((a, b) => (a < b ? -1 : 1))) {
    const reference = readReference(text)
    if (reference.kind !== 'digest' || byDigest.has(reference.digest)) continue
    const { name, digest } = reference
    byDigest.set(digest, { target, digest, artifact: name ?? shortDigest(digest) })
  }
  return [...byDigest.values()]
}

/** As `checkDeployment`, for the release with this {@link releaseDigest}. */
export function checkRelease(
  entry: Entry | undefined,
  { target, digest }: DeploymentKey,
): EntryVerdict {
  if (entry?.path !== releasePath(target)) {
    return { kind: 'absent', why: `There is no approval of a release for ${target}.` }
  }
  const { content, path } = entry
  if (content.kind === 'deleted') {
    return { kind: 'revoked', why: `The release for ${target} was rolled back or revoked.` }
  }
  const read = content.kind === 'sealed' ? null : readRelease(content.value, target)
  if (read?.kind !== 'ok') {
    const why = `The value at ${path} is not a release: ${read?.why ?? 'it is sealed'}.`
    return { kind: 'malformed', why }
  }
  const found = releaseDigest(read.release)
  if (found !== digest) {
    const why = `The approved release for ${target} is ${shortDigest(found)}, and this manifest is ${shortDigest(digest)}.`
    return { kind: 'malformed', why }
  }
  const { source } = read.release
  return {
    kind: 'approved',
    deployment: { artifact: 'release', digest, target, ...(source && { source }) },
  }
}
