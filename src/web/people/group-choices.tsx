import type { Group } from '../../core/approval/index.js'
import { counted } from '../../base/wording.js'
import { UserText } from '../parts/user-text.js'

export function GroupChoices({
  groups,
  chosen,
  choose,
}: {
  readonly groups: readonly Group[]
  readonly chosen: readonly string[]
  readonly choose: (names: readonly string[]) => void
}) {
  const toggle = (name: string): void => {
    choose(chosen.includes(name) ? chosen.filter((one) => one !== name) : [...chosen, name])
  }
  return (
    <fieldset class="people-choices">
      <legend>Groups</legend>
      {groups.map(({ name, purpose, members }) => (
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
      ))}
      <p class="quiet">Without a group, a person cannot propose or approve.</p>
    </fieldset>
  )
}
