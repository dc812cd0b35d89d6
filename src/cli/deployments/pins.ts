/** Reads a file of digests, and finds the digest for an image that a manifest names by its tag. */
import { badInput } from '../../base/failures.js'
import { readReference, type Digest } from '../../client/deployments/index.js'

/** Digests by full image name, with its tag if the line has one. */
export type Pins = ReadonlyMap<string, Digest>

/** Each line is `NAME[:TAG]@sha256:...`, as ko, kaniko and `crane digest --full-ref` write it. */
export function readPins({ file, text }: { readonly file: string; readonly text: string }): Pins {
  const pins = new Map<string, Digest>()
  const faults: string[] = []
  for (const [index, line] of text.split('\n').entries()) {
    const image = line.replace(/(^|\s)#.*/, '').trim()
    if (image === '') continue
    const reference = readReference(image)
    if (reference.kind !== 'digest' || reference.name === null) {
      faults.push(`line ${index + 1} is not an image with a digest`)
      continue
    }
    const name = fullName(reference.name)
    if ((pins.get(name) ?? reference.digest) === reference.digest) pins.set(name, reference.digest)
    else faults.push(`line ${index + 1} gives ${reference.name} a second digest`)
  }
  if (faults.length === 0) return pins
  const more = faults.length > faultsShownMax ? [`and ${faults.length - faultsShownMax} more`] : []
  throw badInput(
    [`${file} is not a list of pinned images:`, ...faults.slice(0, faultsShownMax), ...more].join(
      '\n  ',
    ),
    'Write one NAME[:TAG]@sha256:DIGITS in each line, with all 64 hex digits in lower case.',
  )
}

/** A wrong file has a fault in every line. */
const faultsShownMax = 10

/** A line with the same tag counts first, then one without a tag. An image without a tag is `latest`. */
export function pinned(image: string, pins: Pins): string {
  if (readReference(image).kind !== 'tag') return image
  const name = fullName(image)
  const untagged = name.replace(/:[^/]*$/, '')
  const digest = pins.get(name === untagged ? `${name}:latest` : name) ?? pins.get(untagged)
  return digest === undefined ? image : `${image}@${digest}`
}

/** Container runtimes read `redis` as `docker.io/library/redis`. */
function fullName(name: string): string {
  const hasHost = /^([^/]*[.:][^/]*|localhost)\//.test(name)
  const full = (hasHost ? name : `docker.io/${name}`).replace(/^index\.docker\.io\//, 'docker.io/')
  return full.replace(/^docker\.io\/(?=[^/]+$)/, 'docker.io/library/')
}
