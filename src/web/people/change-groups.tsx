/** Lets one member join and leave groups, and start a new one. */
import { useState } from 'preact/hooks'
import { isId, limits, type Group } from '../../core/approval/index.js'
import { newGroup, planGroups } from '../../tasks/people/index.js'
import { Field, submitTo } from '../parts/layout.js'
import { GroupChoices } from './group-choices.js'
import { IdentityProposal, type TaskProps } from './identity-proposal.js'
import { taskLink } from './links.js'

/** `join`, `leave` and `new` are the finished choice. `create` only presets the form, with a group that may not exist yet. */
export function ChangeGroups({
  cluster,
  person: { id, kind },
  query: { join = '', leave = '', new: added = '', create = '' },
}: TaskProps) {
  const { found } = cluster
  const { groups, people } = found
  const exists = (name: string): boolean => found.governed.group(name) !== undefined
  const own = groups.filter(({ members }) => members.includes(id))
  const others = groups.filter((group) => !own.includes(group))
  const [chosen, choose] = useState<readonly string[]>([
    ...own.map(({ name }) => name),
    ...(exists(create) ? [create] : []),
  ])
  const [typed, setTyped] = useState(exists(create) ? '' : create)
  const [isChecked, setChecked] = useState(false)
  const joined = others.filter(({ name }) => [...join.split(','), added].includes(name))
  const left = own.filter(({ name }) => leave.split(',').includes(name))
  const created = isId(added) && !exists(added) ? [newGroup(found, added)] : []
  if (joined.length + left.length + created.length > 0) {
    const change = planGroups(found, [id], { joined, left, created })
    return (
      <IdentityProposal
        {...{ cluster, change }}
        intro={<p>Once it is approved, {change.title}.</p>}
        otherChoice={taskLink('groups', { id })}
      />
    )
  }
  const namesIn = (some: readonly Group[], isChosen: boolean): string =>
    some.flatMap(({ name }) => (chosen.includes(name) === isChosen ? name : [])).join()
  const moves = { join: namesIn(others, true), leave: namesIn(own, false), new: typed.trim() }
  const problem = exists(moves.new)
    ? `The group ${moves.new} exists already. Choose it above.`
    : moves.new === '' || isId(moves.new)
      ? null
      : 'Use only small letters a to z, digits and “-”, as in on-call.'
  const goOn = (): void => {
    setChecked(true)
    if (problem === null) location.hash = taskLink('groups', { id, ...moves })
  }
  return (
    <form class="panel stack people-form" onSubmit={submitTo(goOn)}>
      <GroupChoices {...{ groups, people, kind, chosen, choose }} />
      <Field
        label="New group (optional)"
        hint={`It is created with ${id} as its first member.`}
        problem={isChecked ? problem : null}
      >
        <input
          value={typed}
          maxLength={limits.idLengthMax}
          autocapitalize="none"
          autocomplete="off"
          spellcheck={false}
          aria-invalid={isChecked && problem !== null}
          onInput={({ currentTarget }) => setTyped(currentTarget.value)}
        />
      </Field>
      <p class="buttons">
        <button type="submit" class="first" disabled={Object.values(moves).join('') === ''}>
          Continue
        </button>
      </p>
    </form>
  )
}
