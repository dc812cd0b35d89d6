import {
  isOfDrill,
  rulesDigest,
  type ProposeBody,
  type ReadTokenBody,
} from '../../core/approval/index.js'
import { shortId } from '../../base/short-id.js'
import type { ChangeView } from '../queries/index.js'
import { needText } from '../changes/index.js'
import { escapeLine, type TimeText } from '../wording/index.js'

export type Signatory = Pick<ReadTokenBody, 'clusterId' | 'person' | 'keyId' | 'notAfter'>

/** A signatory with the proposal's asserts, which show whether it belongs to a drill (a practice restore). */
export type ShownSignatory = Signatory & Pick<ProposeBody, 'asserts'>

/** Returns `bob, with key 1a2b3c4d, for cluster production (5e6f7a8b); the signature expires ...`. */
export function signatoryText(
  signatory: ShownSignatory,
  clusterName: string | undefined,
  timeText: TimeText,
): string {
  const { clusterId, person, keyId, notAfter } = signatory
  // A drill's operator chooses the cluster name, so DRILL comes first and the name is lower-cased: it cannot mislead.
  const drill = isOfDrill(signatory) ? 'DRILL participant ' : ''
  const cluster = clusterText(clusterId, clusterName)
  return `${drill}${escapeLine(person)}, with key ${shortId(keyId)}, for cluster ${cluster}; the signature expires ${timeText(notAfter)}`
}

export function clusterText(clusterId: string, name: string | undefined): string {
  const id = shortId(clusterId)
  return name === undefined ? id : `${escapeLine(name.toLowerCase())} (${id})`
}

/** Describes the rules of a change. An approval names them by digest, and counts only while they are in force. */
export function rulesText({
  rules,
  tier,
  kind,
}: Pick<ChangeView, 'rules' | 'tier' | 'kind'>): string {
  const each = rules.map(
    ({ policy, rule }) =>
      `${escapeLine(`${policy}/${rule.id}`)}: ${needText(rule, tier === 'none' ? undefined : tier, kind)}`,
  )
  return `${each.join('; ')} (version ${shortId(rulesDigest(rules))})`
}
