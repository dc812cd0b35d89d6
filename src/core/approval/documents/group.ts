/** Groups of people, at `/sys/groups/<name>` and in genesis: rules name groups, never people. */
import { features } from '../bodies/features.js'
import type { Refusal } from '../../../base/errors.js'
import { id, invalid, object, required, setOfStrings, text } from '../forms/shape.js'
import type { Governed } from '../governed.js'
import { limits } from '../limits.js'
import type { Group } from './types.js'
import type { Id } from '../types.js'
import type { DocumentKind } from './document-kind.js'

export const group = object<Group>({
  name: required(id),
  purpose: required(text(limits.groupPurposeBytesMax)),
  members: required(setOfStrings(id, { max: limits.groupMembersMax })),
})

export const groupRow: DocumentKind<Group | 'deleted'> = {
  path: '/sys/groups/',
  nameField: 'name',
  change: 'identity',
  level: features.basics,
  check: () => group,
  mayDelete: true,
  mayFollow: (after, _name, input) =>
    after === 'deleted' ? null : checkMembers(after, input.after),
  weakens: (after, name, { before }) => {
    const old = before.group(name)?.members ?? []
    const members = after === 'deleted' ? [] : after.members
    const isSmaller = members.every((one) => old.includes(one))
    // If the group can veto, removing members also weakens the rules.
    return !isSmaller || (mayVeto(before, name) && !old.every((one) => members.includes(one)))
  },
}

function checkMembers({ name, members }: Group, after: Governed): Refusal | null {
  const unknown = members.find((member) => after.person(member) === undefined)
  if (unknown === undefined) return null
  return invalid(`/sys/groups/${name}.members`, `${unknown} is not a known person`)
}

function mayVeto(governed: Governed, group: Id): boolean {
  for (const { document } of governed.policies()) {
    for (const { veto = [] } of document.rules) {
      if (veto.some((line) => line.group === group)) return true
    }
  }
  return false
}
