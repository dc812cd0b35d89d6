import { differencesOf, type Compared } from '../changes/compare.js'
import type { Finding } from '../subject.js'
import { changedFields, type ChangedField } from './changed-fields.js'
import { findExposure } from './exposure.js'
import { findWiderMode } from './file-modes.js'
import { findSecret, knownSecret, randomTextsIn, type KnownSecret } from './secrets.js'
import { findSwitchedOff } from './switched-off.js'
import { findWidening } from './widening.js'

/**
 * Reports widened access, disabled protections and leaked secrets. `known` lists the secrets that a scanner found in
 * the new values. Such a path gets only that finding, so that no other message quotes its value.
 */
export function findSecurityFaults(
  subject: Compared,
  known: readonly KnownSecret[] = [],
): readonly Finding[] {
  const leaking = new Set(known.map(({ path }) => path))
  const fields = changedFields(subject).filter(({ path }) => !leaking.has(path))
  const findings = known.map(knownSecret)
  for (const field of fields) {
    const secret = findSecret(field)
    const isCertain = secret !== null && secret.severity !== 'low'
    if (isCertain) leaking.add(field.path)
    const found = isCertain ? secret : (findWeakening(field) ?? secret)
    if (found !== null) findings.push(found)
  }
  // A secret may be in a part of a text that no field has, such as a comment.
  let judged: ReadonlySet<string> | undefined
  for (const { before = '', after, ...text } of differencesOf(subject).texts) {
    if (after === undefined || leaking.has(text.path)) continue
    judged ??= new Set(fields.flatMap((field) => randomTextsIn(field.after)))
    const found = findSecret({ ...text, before: [before], after: [after] }, judged)
    if (found !== null) findings.push(found)
  }
  return findings
}

/** Documents under /sys/ have their own findings, and a field that goes with its record no longer applies to anything. */
function findWeakening(field: ChangedField): Finding | null {
  if (field.path.startsWith('/sys/') || field.within === 'removed') return null
  return (
    findExposure(field) ?? findSwitchedOff(field) ?? findWiderMode(field) ?? findWidening(field)
  )
}
