/** Reads a file of digests, and finds the digest for an image that a manifest names by its tag. */
import { badInput } from '../../base/failures.js'
import { readReference, type Digest } from '../../domain/deployments/index.js'
import { fullImage } from '../../domain/kubernetes/index.js'

/** Digests by full image name, with its tag if the line has one. */
export type Pins = ReadonlyMap<string, Digest>

const tagForm = /:[^/:]*$/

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
    const full = fullImage(reference.name)
    const name = tagForm.test(reference.name) ? full : full.replace(tagForm, '')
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
  const full = fullImage(image)
  const digest = pins.get(full) ?? pins.get(full.replace(tagForm, ''))
  return digest === undefined ? image : `${image}@${digest}`
}
