import { isPlanSummary, type PlanSummary } from '../../core/approval/index.js'
import { isObject } from '../../base/unknown-json.js'
import type { Json, JsonObject } from '../../core/signing/index.js'
import { deploymentLimits } from './limits.js'
import { isDigest, isTarget, type DeploymentKey } from './names.js'

/** Where the artifact was built from, as its proposer says. */
export interface DeploymentSource {
  readonly repository?: string
  readonly commit?: string
}

/** An approved deployment. No field differs between two runs of one job, so a retry proposes the same value. */
export interface Deployment extends DeploymentKey {
  /** The name of the image or file, for display. */
  readonly artifact: string
  readonly source?: DeploymentSource
  /** Set for an infrastructure plan. The approval then holds only for a file with this summary. */
  readonly plan?: PlanSummary
}

export function deploymentValue(deployment: Deployment): JsonObject {
  const { artifact, digest, target, source = {}, plan } = deployment
  const { repository, commit } = source
  const from = {
    ...(repository !== undefined && { repository }),
    ...(commit !== undefined && { commit }),
  }
  return {
    artifact,
    digest,
    target,
    ...(Object.keys(from).length > 0 && { source: from }),
    ...(plan && { plan }),
  }
}

type Read =
  | { readonly kind: 'ok'; readonly deployment: Deployment }
  | { readonly kind: 'refused'; readonly why: string }

/**
 * An unknown field is refused. Its author may have meant it as a condition, such as an end date, and ignoring it
 * would approve more than people signed.
 */
export function readDeploymentValue(value: Json): Read {
  const why = faultOf(value)
  return why === null
    ? { kind: 'ok', deployment: value as unknown as Deployment }
    : { kind: 'refused', why }
}

function faultOf(value: Json): string | null {
  if (!isObject(value)) return 'it is not an object'
  const { artifact, digest, target, source, plan } = value
  if (!hasOnly(value, ['artifact', 'digest', 'target', 'source', 'plan'])) {
    return 'it has a field other than artifact, digest, target, source and plan'
  }
  if (plan !== undefined && !isPlanSummary(plan)) return 'plan must be the summary of a plan'
  if (typeof digest !== 'string' || !isDigest(digest)) {
    return 'digest must be sha256: and 64 lower-case hex digits'
  }
  if (typeof target !== 'string' || !isTarget(target)) {
    return 'target must be a name such as prod/payments'
  }
  if (!isText(artifact)) return notText('artifact')
  if (source === undefined) return null
  if (!isObject(source) || !hasOnly(source, ['repository', 'commit'])) {
    return 'source must be an object with no field other than repository and commit'
  }
  const wrong = Object.keys(source).find((name) => !isText(source[name]))
  return wrong === undefined ? null : notText(`source.${wrong}`)
}

function hasOnly(value: JsonObject, names: readonly string[]): boolean {
  return Object.keys(value).every((name) => names.includes(name))
}

/** Control and format characters are refused, because they can make one name look like another. */
function isText(value: Json | undefined): boolean {
  return (
    typeof value === 'string' &&
    value !== '' &&
    new TextEncoder().encode(value).length <= deploymentLimits.textBytesMax &&
    !/[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/u.test(value)
  )
}

function notText(field: string): string {
  return `${field} must be one line of 1 to ${deploymentLimits.textBytesMax} bytes`
}
