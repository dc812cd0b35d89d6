/** Lets the rules see a value that moves to a shared prefix as its service does: it stays, or it changes. */
import { asDocument, defaultPrefixesIn } from '../../core/approval/index.js'
import { readsCovering } from '../../base/prefixes.js'
import { membersOf } from '../../base/unknown-json.js'
import { afterChanges, isSame, type RiskEdit, type Subject } from './subject.js'

/** The review of services reports the units that do not read the shared prefix yet. */
export function withoutMoves(subject: Subject): Subject {
  const { edits, configuration } = subject
  if (edits.every(({ after }) => after !== undefined)) return subject
  const sharedBy = new Map<string, readonly string[]>()
  for (const [, document] of configuration.under('/sys/services/')) {
    if (!Array.isArray(membersOf(document)['reads'])) continue
    const [own, ...shared] = defaultPrefixesIn(asDocument('service', document))
    if (own !== undefined && shared.length > 0) sharedBy.set(own, shared)
  }
  if (sharedBy.size === 0) return subject
  const next = afterChanges(configuration, [subject])
  const asSeen = (edit: RiskEdit): readonly RiskEdit[] => {
    const { path, before } = edit
    if (edit.after !== undefined) return [edit]
    const after = readsCovering(path)
      .flatMap((own) => sharedBy.get(own)?.map((prefix) => prefix + path.slice(own.length)) ?? [])
      .map((heir) => next.valueAt(heir))
      .find((value) => value !== undefined)
    if (after === undefined) return [edit]
    return isSame(before, after) ? [] : [{ ...edit, after }]
  }
  return { ...subject, edits: edits.flatMap(asSeen) }
}
