import { escapeLine } from '../../domain/wording/index.js'
import { flagValueOf, isSoundFlag, type FlagDraft } from '../flags/flag-draft.js'
import { FlagFields } from '../flags/flag-fields.js'
import { Field, Notice } from '../parts/layout.js'
import { inForm, isPlain, lostText, type ValueEdit, type EditForm, type Problems } from './edits.js'
import { PathField } from './path-field.js'

const forms: readonly (readonly [form: EditForm, name: string])[] = [
  ['kept', 'Same secret'],
  ['json', 'Number or JSON'],
  ['text', 'Text'],
  ['secret', 'Secret'],
  ['delete', 'Delete'],
]

const rowsMax = 20

interface EditProps {
  readonly edit: ValueEdit
  readonly problems: Problems
  readonly change: (edit: ValueEdit) => void
}

/** `remove` is undefined for the only path of a proposal. */
export function EditFields({
  remove,
  ...props
}: EditProps & { readonly remove: (() => void) | undefined }) {
  const { edit, problems, change } = props
  const { path, isNew, number, sealed, flag } = edit
  return (
    <fieldset class="propose-edit">
      <legend class={isNew ? 'unseen' : undefined}>
        {isNew ? 'New path' : <code>{escapeLine(path)}</code>}
      </legend>
      {(isNew || problems.path !== undefined) && (
        <PathField edit={edit} problem={problems.path} change={change} />
      )}
      <div class="row" role="radiogroup" aria-label="Kind of value">
        {forms
          .filter(([form]) => form !== 'kept' || sealed !== undefined)
          .filter(([form]) => flag === undefined || form === 'json' || form === 'delete')
          .map(([form, name]) => (
            <label key={form} class="choice">
              <input
                type="radio"
                name={`form-${number}`}
                checked={edit.form === form}
                onChange={() => change(inForm(edit, form))}
              />{' '}
              {flag !== undefined && form === 'json' ? 'Flag' : name}
            </label>
          ))}
        {remove !== undefined && (
          <button type="button" class="plain" onClick={remove}>
            Leave out
          </button>
        )}
      </div>
      {edit.form === 'json' && flag !== undefined ? (
        <Flag {...props} draft={flag} />
      ) : (
        isPlain(edit) && <PlainValue {...props} />
      )}
      {edit.form === 'secret' && <Secret {...props} />}
    </fieldset>
  )
}

function Flag({ edit, draft, problems, change }: EditProps & { readonly draft: FlagDraft }) {
  const set = (flag: FlagDraft): void => {
    const text = isSoundFlag(flag) ? JSON.stringify(flagValueOf(flag), null, 2) : edit.text
    change({ ...edit, flag, text })
  }
  return (
    <>
      <FlagFields draft={draft} isChecked={problems.value !== undefined} change={set} />
      <p>
        <button type="button" class="plain" onClick={() => change({ ...edit, flag: undefined })}>
          Edit as JSON
        </button>
      </p>
    </>
  )
}

function PlainValue({ edit, problems, change }: EditProps) {
  return (
    <>
      <Field label="New value" problem={edit.isLost === true ? lostText : problems.value}>
        <textarea
          class="code"
          dir={edit.form === 'text' ? 'auto' : 'ltr'}
          rows={Math.min(rowsMax, edit.text.split('\n').length + 1)}
          value={edit.text}
          spellcheck={false}
          autocapitalize="off"
          aria-invalid={problems.value !== undefined}
          onInput={({ currentTarget }) =>
            change({ ...edit, text: currentTarget.value, isLost: false })
          }
        />
      </Field>
      {edit.services !== '' && (
        <Notice tone="warn">
          This value will not be sealed. It stays readable in the history for ever.
        </Notice>
      )}
    </>
  )
}

function Secret({ edit, change }: EditProps) {
  const asJson = edit.type === undefined ? '' : `It is ${edit.type}, so write all of it as JSON. `
  return (
    <>
      <Field
        label="New secret"
        hint={`${asJson}It is sealed in this browser. Neither the nodes nor the approvers can read it.`}
      >
        <textarea
          class="code propose-secret"
          rows={2}
          value={edit.secret}
          required
          spellcheck={false}
          autocomplete="off"
          autocapitalize="off"
          onInput={({ currentTarget }) => change({ ...edit, secret: currentTarget.value })}
        />
      </Field>
      <Field
        label="Services that can open it"
        hint="Their names, separated by commas. Leave it empty for all services that read the path."
      >
        <input
          class="code"
          value={edit.services}
          pattern="[\s,]*[a-z0-9][a-z0-9\-,\s]*"
          spellcheck={false}
          autocapitalize="off"
          onInput={({ currentTarget }) => change({ ...edit, services: currentTarget.value })}
        />
      </Field>
    </>
  )
}
