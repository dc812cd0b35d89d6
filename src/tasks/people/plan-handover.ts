/** Plans a new sponsor for the pipelines and AI agents of a person who leaves. */
import { isMember, type Person } from '../../core/approval/index.js'
import { putPerson, type Governance } from '../../client/changes/governed-documents.js'
import type { IdentityChange } from './identity-change.js'

export interface Handover {
  readonly from: string
  readonly to: string
}

export function agentsOf({ people }: Governance, id: string): readonly Person[] {
  return people.filter(
    ({ kind, status, sponsor }) => kind === 'agent' && status === 'active' && sponsor === id,
  )
}

export function lostSponsorText({ id, sponsor = '' }: Person): string {
  return `${id} will not be able to propose, because ${sponsor} is its sponsor.`
}

export function planHandover(found: Governance, { from, to }: Handover): IdentityChange {
  const { governed } = found
  const agents = agentsOf(found, from)
  const closedRules = [...governed.policies()].flatMap(({ name, document }) =>
    document.rules.flatMap(({ id, propose }) => {
      const groups = propose?.agents === 'sponsored' ? propose.groups : []
      const admits = (person: string): boolean =>
        groups.some((group) => isMember(governed, group, person))
      return admits(from) && !admits(to) ? `${name}/${id}` : []
    }),
  )
  return {
    ops: agents.map((agent) => putPerson({ ...agent, sponsor: to })),
    title: `${to} answers for the agents of ${from}`,
    remarks: [
      `As their sponsor, ${to} cannot approve the changes of ${agents.map(({ id }) => id).join(', ')}.`,
      ...closedRules.map(
        (rule) =>
          `The rule ${rule} will refuse their changes until ${to} is in a group that may propose there.`,
      ),
    ],
  }
}
