/** What identifies a release, and which images it runs. */
import { imagesOfObject, type Release } from '../kubernetes/index.js'
import { encodeCanonical, sha256Hex } from '../../core/signing/index.js'
import type { Deployment } from './document.js'
import { readReference, shortDigest, type Digest } from './names.js'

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
