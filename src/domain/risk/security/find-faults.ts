import { differencesOf } from '../changes/compare.js'
import { serviceDepth, type ComparedTree } from '../changes/tree.js'
import type { Finding, Subject } from '../subject.js'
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
  subject: ComparedTree & Pick<Subject, 'isTierCounted'>,
  known: readonly KnownSecret[] = [],
): readonly Finding[] {
  const leaking = new Set(known.map(({ path }) => path))
  const fields = changedFields(subject).filter(({ path }) => !leaking.has(path))
  const findings = known.map(knownSecret)
  const imported = firstImportsOf(subject)
  for (const field of fields) {
    const secret = findSecret(field)
    const isCertain = secret !== null && secret.severity !== 'low'
    if (isCertain) leaking.add(field.path)
    const found = isCertain ? secret : (findWeakening(field) ?? secret)
    if (found !== null)
      findings.push(imported.has(field.path) ? asDefault(found, subject.isTierCounted) : found)
  }
  // A secret may be in a part of a text that no field has, such as a comment.
  let seenInFields: ReadonlySet<string> | undefined
  for (const { before = '', after, ...text } of differencesOf(subject).texts) {
    if (after === undefined || leaking.has(text.path)) continue
    seenInFields ??= new Set(fields.flatMap((field) => randomTextsIn(field.after)))
    const found = findSecret({ ...text, before: [before], after: [after] }, seenInFields)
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

/** In a service with fewer settings, each was chosen. */
const importedMin = 5

/** Returns the paths of the services that the change brings in whole. */
function firstImportsOf(subject: ComparedTree): ReadonlySet<string> {
  if (subject.configuration === undefined) return new Set()
  const { nodes, tree } = differencesOf(subject)
  const services = nodes
    .filter(({ depth, before }) => depth === serviceDepth && before === undefined)
    .filter((service) => tree.walk(service, importedMin + 1).length > importedMin)
  return new Set(services.flatMap((service) => service.paths ?? [service]).map(({ path }) => path))
}

/** A first import lists the defaults of its chart, and turns nothing off. Encryption often ends at a proxy. */
function asDefault(found: Finding, isTierCounted = false): Finding {
  if (!found.ruleId.endsWith('-off') || found.severity === 'low') return found
  return {
    ...found,
    severity: found.ruleId === 'security.tls-off' && !isTierCounted ? 'low' : 'medium',
    advice: 'If this is a default, check that it suits this environment.',
  }
}
