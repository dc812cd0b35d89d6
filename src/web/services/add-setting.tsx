/** Adds a name to the table of a service's values. */
import { useState } from 'preact/hooks'
import { isLayoutPath, isPath } from '../../core/approval/index.js'
import { Field } from '../parts/layout.js'
import type { ProposalFields } from '../values/proposal-form.js'
import type { ServiceEnvironment } from './read-settings.js'
import { newSettingEdit } from './setting-cell.js'

export function AddSetting({
  environments,
  fields: { draft, change },
}: {
  readonly environments: readonly ServiceEnvironment[]
  readonly fields: ProposalFields
}) {
  const [name, setName] = useState('')
  const [problem, setProblem] = useState<string>()
  const problemIn = ({ title, folder, settings }: ServiceEnvironment): string | undefined => {
    if (!isPath(folder + name) || isLayoutPath(folder + name))
      return 'A name looks like POOL_SIZE or db/host: letters, digits and . _ - in each segment.'
    const isThere = settings.has(name) || draft.edits.some(({ path }) => path === folder + name)
    return isThere ? `${title} has ${name} already. Edit it in its row.` : undefined
  }
  const add = (environment: ServiceEnvironment): void => {
    const found = problemIn(environment)
    setProblem(found)
    if (found !== undefined) return
    const edit = newSettingEdit(name, environment, environments, draft.edits)
    change({ edits: [...draft.edits, edit] })
    setName('')
  }
  const [first] = environments
  return (
    <div class="service-add">
      <Field label="New setting" problem={problem}>
        <input
          class="code"
          value={name}
          spellcheck={false}
          autocomplete="off"
          autocapitalize="off"
          placeholder="NAME"
          aria-invalid={problem !== undefined}
          onInput={({ currentTarget }) => setName(currentTarget.value.trim())}
          onKeyDown={(event) => {
            if (event.key !== 'Enter') return
            event.preventDefault()
            if (first !== undefined) add(first)
          }}
        />
      </Field>
      <p class="buttons">
        {environments.map((environment) => (
          <button key={environment.folder} type="button" onClick={() => add(environment)}>
            {environments.length === 1 ? 'Add' : `Add to ${environment.title}`}
          </button>
        ))}
      </p>
    </div>
  )
}
