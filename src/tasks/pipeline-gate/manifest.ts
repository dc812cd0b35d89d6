/** Turns the text of a manifest into the objects of a release. */
import {
  holdsSecretData,
  imageFieldsOf,
  imagesOfObject,
  isDeployed,
  storedObject,
  withImages,
  withoutSecretData,
  type ManifestObject,
  type Release,
} from '../../domain/kubernetes/index.js'
import { messageOf } from '../../base/errors.js'
import { badInput } from '../../base/failures.js'
import { readManifest } from '../../domain/formats/index.js'
import { encodeCanonical, valueDepthMax, type JsonObject } from '../../core/signing/index.js'
import { deploymentLimits, imagesOfRelease, readReference } from '../../domain/deployments/index.js'
import { pinned, type Pins } from './pins.js'

export interface Manifest {
  readonly release: Release
  /** What to apply: the objects in their order, with pinned images, and Secrets with their data. No delete or test hook. */
  readonly objects: readonly JsonObject[]
}

export interface TextFile {
  readonly file: string
  readonly text: string
}

export const splitAdvice =
  'Split it into several targets, for example one for the CustomResourceDefinitions.'

interface Reading {
  readonly target: string
  readonly namespace?: string | undefined
  readonly pins: Pins
}

export function parseManifest(source: TextFile, { target, namespace, pins }: Reading): Manifest {
  const found = readManifest(source, namespace).map(({ object, ...rest }) => ({
    ...rest,
    object: withImages(object, imageFieldsOf(object), (image) => pinned(image, pins)),
  }))
  refuseUnpinned(source.file, found)
  const stored = found.map((each) => [each.key, storedObject(withoutSecretData(each))] as const)
  const release: Release = { format: 1, target, objects: Object.fromEntries(stored) }
  refuseUnstorable(source.file, release)
  return { release, objects: found.map(({ object }) => object).filter(isDeployed) }
}

function refuseUnpinned(file: string, objects: readonly ManifestObject[]): void {
  const places = objects.flatMap(({ key, line, object }) =>
    imagesOfObject(object).flatMap(({ place, image }) => {
      const fault = faultOfImage(image)
      return fault === null ? [] : [`line ${line}: ${key}, ${place}: ${fault}`]
    }),
  )
  if (places.length === 0) return
  throw badInput(
    [
      `${file} has images without a digest. A tag cannot be approved, because it can be moved to other code.`,
      ...places,
    ].join('\n  '),
    'Render them as IMAGE@sha256:..., or list them so in a file, one in each line, and give it with --pin. `crane digest --full-ref IMAGE` prints such a line.',
  )
}

function faultOfImage(image: string | null): string | null {
  if (image === null) return 'the image is not a string, or the list around it is malformed'
  const reference = readReference(image)
  if (reference.kind === 'tag') return image
  const isValid = reference.kind === 'digest' && reference.name !== null
  return isValid ? null : `${JSON.stringify(image.slice(0, 200))} is not a valid image reference`
}

function refuseUnstorable(file: string, release: Release): void {
  const { releaseBytesMax, releaseImagesMax } = deploymentLimits
  const sizes = Object.entries(release.objects).map(([key, object]) => ({
    key,
    bytes: sizeOf(key, object),
  }))
  const bytes = encodeCanonical(release.objects).length
  if (bytes > releaseBytesMax) {
    const largest = sizes.sort((a, b) => b.bytes - a.bytes).slice(0, 5)
    const message = `${file} has ${bytes} bytes as JSON, and a release holds ${releaseBytesMax}. The largest objects:`
    throw badInput(
      [message, ...largest.map((each) => `${each.key}: ${each.bytes}`)].join('\n  '),
      splitAdvice,
    )
  }
  const { length } = imagesOfRelease(release)
  if (length > releaseImagesMax) {
    throw badInput(
      `${file} has ${length} images, and a release holds ${releaseImagesMax}.`,
      'Split it into several targets.',
    )
  }
}

/** Throws if the object cannot be stored. */
function sizeOf(key: string, object: JsonObject): number {
  if (holdsSecretData(object)) {
    throw badInput(
      `${key} holds the data of a Secret, which must not enter the log.`,
      'Make it an object of its own with apiVersion v1 and kind Secret, or apply it outside the release.',
    )
  }
  // The release and its `objects` are two levels.
  const depthMax = valueDepthMax - 2
  try {
    return encodeCanonical(object, { depthMax }).length
  } catch (thrown) {
    throw badInput(
      `${key} cannot be stored. ${messageOf(thrown)}`,
      `An object has at most ${depthMax} levels, and numbers up to 2^53-1. Correct it, or apply it outside the release.`,
    )
  }
}
