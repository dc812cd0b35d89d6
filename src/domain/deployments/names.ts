import {
  deploymentsPrefix,
  digestSegmentStart,
  isPath,
  type Path,
} from '../../core/approval/index.js'
import { deploymentLimits } from './limits.js'

export { deploymentsPrefix }

/** `sha256:` and 64 lower-case hex digits, as registries write it. */
export type Digest = string

/** The key of an approval. The artifact's name is not part of it: the same bytes may come from a mirror. */
export interface DeploymentKey {
  /** One or more path segments, such as `prod/payments`. An approval does not extend to targets under it. */
  readonly target: string
  readonly digest: Digest
}

const digestForm = /^sha256:[0-9a-f]{64}$/

export function isDigest(text: string): boolean {
  return digestForm.test(text)
}

/** No segment may look like a digest, so that no deployment's path is under another's. */
export function isTarget(text: string): boolean {
  if (text.length > deploymentLimits.targetBytesMax || !isPath(`/${text}`)) return false
  const segments = text.split('/')
  return (
    segments.length <= deploymentLimits.targetSegmentsMax &&
    !segments.some((segment) => segment.startsWith(digestSegmentStart))
  )
}

/** `/deployments/<target>/sha256-<hex>`. Check both parts first, with `isTarget` and `isDigest`. */
export function deploymentPath({ target, digest }: DeploymentKey): Path {
  return `${deploymentsPrefix}${target}/${digest.replace(':', '-')}`
}

/** The inverse of {@link deploymentPath}; null for any other path. */
export function deploymentAt(path: Path): DeploymentKey | null {
  if (!path.startsWith(deploymentsPrefix)) return null
  const rest = path.slice(deploymentsPrefix.length)
  const cut = rest.lastIndexOf('/')
  const target = rest.slice(0, Math.max(cut, 0))
  const last = rest.slice(cut + 1)
  if (!last.startsWith(digestSegmentStart)) return null
  const digest = last.replace('-', ':')
  return isTarget(target) && isDigest(digest) ? { target, digest } : null
}

/** Shortens a digest to 12 digits, as container tools do. */
export function shortDigest(digest: Digest): string {
  return digest.slice(0, 'sha256:'.length + 12)
}

/** Returns what the names of all versions of an image or file have in common. */
export function withoutVersion(artifact: string): string {
  return artifact.replace(/:[^/]*$/, '').replace(/\d+/g, '')
}

export type ImageReference =
  /** `name` is the text before the `@`, including any tag. It is null for a bare digest. */
  | { readonly kind: 'digest'; readonly name: string | null; readonly digest: Digest }
  /** A name or a tag. It can point to other bytes tomorrow, so it cannot be approved. */
  | { readonly kind: 'tag' }
  /** The image name is invalid, or the digest is truncated, in upper case, or uses another algorithm. */
  | { readonly kind: 'malformed' }

/** Reads `sha256:<hex>` or `NAME[:TAG]@sha256:<hex>`. */
export function readReference(text: string): ImageReference {
  if (isDigest(text)) return { kind: 'digest', name: null, digest: text }
  const at = text.indexOf('@')
  if (at < 0) return { kind: /^sha\d+:/i.test(text) || !isImageName(text) ? 'malformed' : 'tag' }
  const name = text.slice(0, at)
  const digest = text.slice(at + 1)
  const isValid = isImageName(name) && isDigest(digest)
  return isValid ? { kind: 'digest', name, digest } : { kind: 'malformed' }
}

/** Any name that is not an image's with a tag stays whole, whatever digits it has. */
export function splitTag(artifact: string): { readonly name: string; readonly tag: string } {
  const match = readReference(artifact).kind === 'tag' ? /^(.*):([^/]*)$/.exec(artifact) : null
  return { name: match?.[1] ?? artifact, tag: match?.[2] ?? '' }
}

/** The variants of an image wait side by side: `shop:1.4-arm64` is `shop:1.5-arm64`, but not `shop:1.5-amd64`. */
export function productOf(artifact: string): string {
  const { name, tag } = splitTag(artifact)
  const words = tag
    .split(/[-_.]/)
    .filter((word) => !/^(?:(?:v|rc|alpha|beta)?\d*|g?[0-9a-f]{6,})$/i.test(word))
  return [name, ...words.map((word) => word.replace(/\d+/g, ''))].join(' ')
}

const hostLabel = '[A-Za-z0-9](?:[A-Za-z0-9-]*[A-Za-z0-9])?'
const registryForm = new RegExp(
  `^(?:${hostLabel}(?:\\.${hostLabel})*|\\[[0-9A-Fa-f:]+\\])(?::[0-9]+)?$`,
)
const componentForm = /^[a-z0-9]+(?:(?:\.|__?|-+)[a-z0-9]+)*$/
const tagForm = /^\w[\w.-]{0,127}$/
const imageNameLengthMax = 255

/**
 * `[HOST[:PORT]/]PATH[:TAG]` by the grammar of the OCI distribution specification. A shell, YAML or Helm could read
 * any other text in front of a digest as a second image.
 */
function isImageName(text: string): boolean {
  const colon = text.lastIndexOf(':')
  const hasTag = colon > text.lastIndexOf('/')
  const name = hasTag ? text.slice(0, colon) : text
  if (name.length > imageNameLengthMax) return false
  if (hasTag && !tagForm.test(text.slice(colon + 1))) return false
  const [first = '', ...rest] = name.split('/')
  const path = rest.length > 0 && registryForm.test(first) ? rest : [first, ...rest]
  return path.every((component) => componentForm.test(component))
}
