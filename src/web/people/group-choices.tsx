import { useState } from 'preact/hooks'
import type { Group, Person } from '../../core/approval/index.js'
import { counted } from '../../base/wording.js'
import { UserText } from '../parts/user-text.js'

export function GroupChoices({
  groups,
  people,
  kind = 'human',
  chosen,
  choose,
}: {
  readonly groups: readonly Group[]
  readonly people: readonly Person[]
  /** The kind of the member whose groups these are. */
  readonly kind?: Person['kind']
  readonly chosen: readonly string[]
  readonly choose: (names: readonly string[]) => void
}) {
  const toggle = (name: string): void => {
    choose(chosen.includes(name) ? chosen.filter((one) => one !== name) : [...chosen, name])
  }
  const programs = new Set(people.flatMap((one) => (one.kind === 'human' ? [] : one.id)))
  const apart = groups.filter(
    ({ members }) =>
      kind === 'human' && members.length > 0 && members.every((id) => programs.has(id)),
  )
  const [startsOpen] = useState(apart.some(({ name }) => chosen.includes(name)))
  const choiceOf = ({ name, purpose, members }: Group) => (
    <div key={name}>
      <label class="choice">
        <input
          type="checkbox"
          checked={chosen.includes(name)}
          aria-describedby={`group-${name}`}
          onChange={() => toggle(name)}
        />{' '}
        {name}
      </label>
      <p id={`group-${name}`} class="quiet small">
        {counted(members.length, 'member')}
        {purpose !== '' && ' · '}
        <UserText of={purpose} />
      </p>
    </div>
  )
  return (
    <fieldset class="people-choices">
      <legend>Groups</legend>
      {groups.filter((group) => !apart.includes(group)).map(choiceOf)}
      {kind === 'human' && (
        <p class="quiet">Without a group, a person cannot propose or approve.</p>
      )}
      {apart.length > 0 && (
        <details open={startsOpen}>
          <summary>Groups of programs</summary>
          <div class="people-choices">
            <p class="quiet">
              Only services and pipelines are in these. A person cannot join one that rolls changes
              back.
            </p>
            {apart.map(choiceOf)}
          </div>
        </details>
      )}
    </fieldset>
  )
}
