/** Lets one member join and leave groups. */
import { useState } from 'preact/hooks'
import type { Group } from '../../core/approval/index.js'
import { planGroups } from '../../tasks/people/index.js'
import { submitTo } from '../parts/layout.js'
import { GroupChoices } from './group-choices.js'
import { IdentityProposal, type TaskProps } from './identity-proposal.js'
import { taskLink } from './links.js'

export function ChangeGroups({
  cluster,
  person: { id },
  query: { join = '', leave = '' },
}: TaskProps) {
  const { groups } = cluster.found
  const own = groups.filter(({ members }) => members.includes(id))
  const others = groups.filter((group) => !own.includes(group))
  const [chosen, choose] = useState<readonly string[]>(own.map(({ name }) => name))
  const joined = others.filter(({ name }) => join.split(',').includes(name))
  const left = own.filter(({ name }) => leave.split(',').includes(name))
  if (joined.length + left.length > 0) {
    const change = planGroups([id], { joined, left, created: [] })
    return (
      <IdentityProposal
        {...{ cluster, change }}
        intro={<p>Once it is approved, {change.title}.</p>}
      />
    )
  }
  const namesIn = (some: readonly Group[], isChosen: boolean): string =>
    some.flatMap(({ name }) => (chosen.includes(name) === isChosen ? name : [])).join()
  const moves = { join: namesIn(others, true), leave: namesIn(own, false) }
  const goOn = (): void => {
    location.hash = taskLink('groups', { id, ...moves })
  }
  return (
    <form class="panel stack people-form" onSubmit={submitTo(goOn)}>
      <GroupChoices {...{ groups, chosen, choose }} />
      <p class="buttons">
        <button type="submit" class="first" disabled={moves.join + moves.leave === ''}>
          Continue
        </button>
      </p>
    </form>
  )
}
