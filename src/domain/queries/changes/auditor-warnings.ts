/** Warns before a change of people, keys or groups leaves no auditor (docs/operating/redaction.md). */
import { decodeDocuments } from '../../../core/approval/documents/registry.js'
import { overlay } from '../../../core/approval/documents/transition.js'
import {
  documentsAgainst,
  isRedaction,
  type Governed,
  type Id,
  type Op,
  type Readers,
} from '../../../core/approval/index.js'
import { auditorsGroup } from '../../../base/redacted.js'
import { firstFew } from '../../../base/wording.js'
import { compareCodeUnits } from '../../../core/signing/index.js'
import type { State } from '../../../core/state-machine/state/state.js'

/** Who would read a first redaction. */
const usual: Readers = { paths: [], people: [], groups: [auditorsGroup] }

export function warnOfLastAuditor({ governance }: State, ops: readonly Op[]): readonly string[] {
  const own = ops.filter(({ path }) => /^\/sys\/(people|keys|groups)\//.test(path))
  const decoded = own.length === 0 ? undefined : decodeDocuments(own, governance.featureLevel)
  if (decoded === undefined || decoded.kind === 'refused') return []
  const after = overlay(governance, decoded.documents)
  const redactions = [...governance.readers.values()].filter(isRedaction)
  const lists = new Map(
    [usual, ...redactions].map((one) => [JSON.stringify([one.people, one.groups]), one]),
  )
  const lost = [...lists.values()].flatMap((list) => {
    const before = auditorsOf(governance, list)
    return before.length > 0 && auditorsOf(after, list).length === 0 ? before : []
  })
  if (lost.length === 0) return []
  const names = [...new Set(lost)].sort(compareCodeUnits)
  const when = redactions.length === 0 ? 'Once a change is redacted, no person' : 'Then no person'
  return [
    `This takes away the last auditor${names.length === 1 ? '' : 's'}: ${firstFew(names, 5)}. ${when} can read a redacted change or the audit log, or export evidence. First add somebody else to the group ${auditorsGroup}.`,
  ]
}

/** A service that makes backups is in the group too, but audits nothing. */
function auditorsOf(governed: Governed, list: Readers): readonly Id[] {
  const rules = {
    readers: [list],
    group: (name: Id) => governed.group(name),
    person: (id: Id) => governed.person(id),
  }
  return [...governed.keys()].flatMap(({ person: id, status }) => {
    const person = governed.person(id)
    const mayRead = status === 'active' && person?.status === 'active' && person.kind === 'human'
    return mayRead && documentsAgainst(rules, id).length === 0 ? id : []
  })
}
