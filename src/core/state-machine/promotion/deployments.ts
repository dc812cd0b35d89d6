/** Compares deployments between two targets. Their values name the target, so only the digests can be the same. */
import {
  deploymentsPrefix,
  digestSegmentStart,
  isDeploymentPath,
} from '../../approval/deployment-path.js'
import type { Promotion } from '../../approval/rules/promotion.js'
import type { Path } from '../../approval/types.js'
import type { EntryContent } from '../events.js'
import type { State } from '../state/state.js'

export const folderOf = (path: Path): string => path.slice(0, path.lastIndexOf('/') + 1)

/** Reports whether the path holds the approval of a digest, or a release. */
export function isDeployed(path: Path): boolean {
  return isDeploymentPath(path) || (path.startsWith(deploymentsPrefix) && path.endsWith('/release'))
}

/** A revocation must not wait, and neither must going back to what the target has approved. */
export function bringsNewDigest(
  state: State,
  path: Path,
  content: EntryContent | undefined,
): boolean {
  if (content === undefined) return false
  return isDeploymentPath(path)
    ? state.modRevision(path) === 0
    : newDigests(state, path, content).length > 0
}

export function whyNotDeployed(
  state: State,
  { path, source }: Promotion,
  content: EntryContent,
): string | undefined {
  const there = state.entries.get(source)?.content
  const target = folderOf(source).slice(deploymentsPrefix.length, -1)
  if (there === undefined) return `It is not approved for ${target}. Deploy it there first.`
  if (isDeploymentPath(path)) return undefined
  const running = digestsIn(there)
  const missing = newDigests(state, path, content).find((hex) => !running.has(hex))
  if (missing === undefined) return undefined
  return `The release of ${target} does not run sha256:${missing}. Deploy it there first.`
}

function newDigests(state: State, release: Path, content: EntryContent): readonly string[] {
  const start = folderOf(release) + digestSegmentStart
  return [...digestsIn(content)].filter((hex) => state.modRevision(start + hex) === 0)
}

/** Kubernetes names an image in a container's `image`, or in the `reference` of an image volume. */
function digestsIn(content: EntryContent): ReadonlySet<string> {
  const found = new Set<string>()
  const visit = (value: unknown, name: string): void => {
    if (typeof value === 'object' && value !== null) {
      for (const [key, member] of Object.entries(value)) visit(member, key)
    } else if (typeof value === 'string' && (name === 'image' || name === 'reference')) {
      const hex = /sha256:([0-9a-f]{64})$/.exec(value)?.[1]
      if (hex !== undefined) found.add(hex)
    }
  }
  if ('value' in content) visit(content.value, '')
  return found
}
