/** Reads the releases that a change writes (docs/guides/releases.md), for the rules about them. */
import { deploymentsPrefix, isDeploymentPath } from '../../../core/approval/index.js'
import {
  builtInKinds,
  imagesIn,
  readRelease,
  releaseTargetAt,
  type Release,
} from '../../kubernetes/index.js'
import { listOf, membersOf, textOf } from '../../../base/unknown-json.js'
import type { Json } from '../../../core/signing/index.js'
import type { RiskEdit } from '../subject.js'

export type ReleaseMembers = Readonly<Record<string, unknown>>

/** Returns undefined for any other value, and for any other path. */
export function releaseAt(path: string, value: Json | undefined): Release | undefined {
  const target = releaseTargetAt(path)
  const read = target === null || value === undefined ? undefined : readRelease(value, target)
  return read?.kind === 'ok' ? read.release : undefined
}

export const valueAt = (members: ReleaseMembers, place: string): unknown =>
  place.split('.').reduce<unknown>((part, name) => membersOf(part)[name], members)

export interface ReleasePart {
  /** The place within the object, as the general rules write it. */
  readonly at: string
  readonly members: ReleaseMembers
}

/** Custom workloads, such as an Argo Rollout, use these places too. */
const podPlaces = [...new Set([...builtInKinds.values()].flatMap(({ podSpecs }) => podSpecs))]

export function podsOf(object: unknown): readonly ReleasePart[] {
  return podPlaces.flatMap((at) => {
    const members = membersOf(at.split('.').reduce((part, name) => membersOf(part)[name], object))
    return Array.isArray(members['containers']) ? { at, members } : []
  })
}

/** By list and name, so that a container is found again when its position changes. */
export function containersOf({
  at,
  members,
}: ReleasePart): readonly (readonly [string, ReleasePart])[] {
  return ['initContainers', 'containers', 'ephemeralContainers'].flatMap((list) =>
    listOf(members[list]).map((item, index) => {
      const container = { at: `${at}.${list}[${index}]`, members: membersOf(item) }
      return [`${list} ${textOf(container.members['name'])}`, container] as const
    }),
  )
}

export function imagesOf(release: Release | undefined): readonly string[] {
  return Object.values(release?.objects ?? {})
    .flatMap((object) =>
      imagesIn(object, { podSpecs: podsOf(object).map(({ at }) => at), images: [] }),
    )
    .flatMap(({ image }) => image ?? [])
}

export function isApproval({ path, after }: RiskEdit): boolean {
  return isDeploymentPath(path) && after !== undefined
}

/** Returns the paths of the approvals that the new releases of a change need. Undefined if it has no release. */
export function neededApprovals(edits: readonly RiskEdit[]): ReadonlySet<string> | undefined {
  const releases = edits.flatMap(({ path, after }) => releaseAt(path, after) ?? [])
  if (releases.length === 0) return undefined
  return new Set(
    releases.flatMap((release) =>
      imagesOf(release).map((image) => {
        const segment = image.slice(image.lastIndexOf('@') + 1).replace(':', '-')
        return `${deploymentsPrefix}${release.target}/${segment}`
      }),
    ),
  )
}
