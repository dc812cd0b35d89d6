/** Finds the people whose rights a change removes. They must not be able to block it or undo it alone. */
import { canonicalText } from '../../signing/canonical-json.js'
import type { Json } from '../../signing/json.js'
import { decodeDocument } from '../documents/registry.js'
import type { Group, Person, PersonKey } from '../documents/types.js'
import type { Governed } from '../governed.js'
import type { Id, Op } from '../types.js'

type Documents = Pick<Governed, 'person' | 'key' | 'group'>

interface Loss {
  readonly people: readonly Id[]
  /** The op does nothing except remove these rights. */
  readonly isAll: boolean
}

const noLoss: Loss = { people: [], isAll: false }

/** The people whom an op suspends, removes, or takes out of a group, or whose key it revokes or restricts. */
export function whoLosesRights(before: Documents, op: Op): readonly Id[] {
  return lossBy(before, op).people
}

/** Returns the people who lose rights if the ops do nothing else, and otherwise an empty list. */
export function removedBy(before: Documents, ops: readonly Op[]): readonly Id[] {
  const losses = ops.map((op) => lossBy(before, op))
  if (!losses.every(({ isAll }) => isAll)) return []
  return [...new Set(losses.flatMap(({ people }) => people))]
}

/** This runs before the documents are validated, so a malformed one counts as removing nothing. */
function lossBy(before: Documents, op: Op): Loss {
  if (!op.path.startsWith('/sys/') || decodeDocument(op).kind === 'refused') return noLoss
  const [, , folder, name = ''] = op.path.split('/')
  const after: unknown = 'value' in op ? op.value : undefined
  switch (folder) {
    case 'people':
      return lossOfPerson(before.person(name), after as Person | undefined)
    case 'keys':
      return lossOfKey(before.key(name), after as PersonKey | undefined)
    case 'groups':
      return lossOfGroup(before.group(name), after as Group | undefined)
    default:
      return noLoss
  }
}

function lossOfPerson(before: Person | undefined, after: Person | undefined): Loss {
  if (before === undefined || after === undefined) return noLoss
  if (after.status === 'active' || after.status === before.status) return noLoss
  return { people: [before.id], isAll: isSame({ ...before, status: after.status }, after) }
}

function lossOfKey(before: PersonKey | undefined, after: PersonKey | undefined): Loss {
  if (before?.status !== 'active' || after === undefined) return noLoss
  const { status } = after
  const uses = before.uses.filter((use) => after.uses.includes(use))
  if (status === 'active' && uses.length === before.uses.length) return noLoss
  return { people: [before.person], isAll: isSame({ ...before, status, uses }, after) }
}

function lossOfGroup(before: Group | undefined, after: Group | undefined): Loss {
  if (before === undefined) return noLoss
  const kept = new Set(after?.members)
  const people = before.members.filter((person) => !kept.has(person))
  const members = before.members.filter((person) => kept.has(person))
  const isAll = people.length > 0 && after !== undefined && isSame({ ...before, members }, after)
  return { people, isAll }
}

function isSame(one: object, other: object): boolean {
  return canonicalText(one as Json) === canonicalText(other as Json)
}
