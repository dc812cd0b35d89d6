/** One value in one environment. A click turns it into its fields. */
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { truncate } from '../../base/wording.js'
import { compareContents } from '../../domain/differences/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import { FailureNote } from '../parts/answered.js'
import { Lines } from '../parts/diff-lines.js'
import { Notice } from '../parts/layout.js'
import { linkTo } from '../routes.js'
import { useAttempt } from '../settled.js'
import { editOfEntry } from '../values/edit-at.js'
import { EditFields } from '../values/edit-fields.js'
import { editOf, isUntouched, newEdit, problemsOf, putOf, type ValueEdit } from '../values/edits.js'
import type { ProposalFields } from '../values/proposal-form.js'
import type { ServiceEnvironment, ServiceSetting } from './read-settings.js'

/** A longer value is cut, and compared line by line. */
const lineLengthMax = 80

interface Props {
  readonly name: string
  readonly environment: ServiceEnvironment
  readonly environments: readonly ServiceEnvironment[]
  readonly fields: ProposalFields
}

/** A new value gets the type that its name has in another environment. Only a promotion copies the value. */
export function newSettingEdit(
  name: string,
  { folder }: ServiceEnvironment,
  environments: readonly ServiceEnvironment[],
  edits: readonly ValueEdit[],
): ValueEdit {
  const others = environments.flatMap((other) => {
    const edit = edits.find(({ path, form }) => path === other.folder + name && form !== 'delete')
    const entry = other.settings.get(name)?.entry
    return edit ?? (entry ? editOf(putOf(entry.path, entry.content)) : [])
  })
  const { form = 'json', type } = others[0] ?? {}
  const start = { ...newEdit(folder + name), isNew: false, seenRevision: 0 }
  return { ...start, type, form: form === 'kept' ? 'secret' : form }
}

export function SettingCell({ name, environment, environments, fields }: Props) {
  const { draft, change, isChecked } = fields
  const path = environment.folder + name
  const setting = environment.settings.get(name)
  // Fields that were only opened are no part of the draft.
  const [opened, setOpened] = useState<ValueEdit>()
  const first = useRef<ValueEdit>(undefined)
  const drafted = draft.edits.find((one) => one.path === path)
  const edit = drafted ?? opened
  const { attempt, failure } = useAttempt()
  const cell = useRef<HTMLDivElement>(null)
  // The keyboard follows a click into the fields and back, and goes to a name that was just added.
  const isFollowed = useRef(setting === undefined && drafted?.text === '' && !drafted.isLost)
  useEffect(() => {
    if (isFollowed.current) cell.current?.querySelector<HTMLElement>('textarea, button')?.focus()
    isFollowed.current = false
  }, [edit === undefined])

  const open = async (): Promise<void> => {
    first.current = setting && (await editOfEntry(path, setting.entry))
    isFollowed.current = true
    setOpened(first.current ?? newSettingEdit(name, environment, environments, draft.edits))
  }
  const set = (next: ValueEdit | undefined): void => {
    const isSame = next && first.current && isUntouched(next, first.current)
    setOpened(isSame ? next : undefined)
    const wanted = next === undefined || isSame ? [] : [next]
    const others = draft.edits.flatMap((one) => (one === drafted ? wanted : one))
    if (drafted || wanted.length > 0) change({ edits: drafted ? others : [...others, ...wanted] })
  }
  const close = (): void => {
    isFollowed.current = true
    first.current = undefined
    set(undefined)
  }
  const isDifferent = environment.differing.has(name)
  if (edit === undefined) {
    return (
      <div ref={cell} class="setting">
        {setting?.isShared ? (
          <a href={linkTo(['value'], { path: setting.entry.path })} class="setting-value">
            <Shown {...{ setting, environment, isDifferent }} />
          </a>
        ) : (
          <button type="button" class="setting-value" onClick={() => attempt(open)}>
            <span class="unseen">
              Edit {escapeLine(name)} in {environment.title}:{' '}
            </span>
            <Shown {...{ setting, environment, isDifferent }} />
          </button>
        )}
        {failure !== null && <FailureNote failure={failure} />}
        {isDifferent && (
          <LongDifference from={environment.source?.settings.get(name)} to={setting} />
        )}
      </div>
    )
  }
  const own = setting?.isShared ? undefined : setting
  return (
    <div ref={cell} class={drafted ? `setting open edited ${edit.form}` : 'setting open'}>
      {own !== undefined && (
        <p class="setting-now">
          <Shown setting={own} environment={environment} isDifferent={false} />
          <a href={linkTo(['value'], { path })}>History</a>
        </p>
      )}
      {edit.seenRevision !== (own?.entry.modRevision ?? 0) && (
        <Notice tone="warn">Somebody has changed this since you began to edit it.</Notice>
      )}
      <EditFields
        edit={edit}
        problems={isChecked && drafted ? problemsOf(edit, draft.edits) : {}}
        change={set}
        remove={close}
      />
    </div>
  )
}

function Shown({
  setting,
  environment: { isPartial },
  isDifferent,
}: {
  readonly setting: ServiceSetting | undefined
  readonly environment: ServiceEnvironment
  readonly isDifferent: boolean
}) {
  const { entry, flag, line = '', isShared } = setting ?? {}
  const isPlain = entry !== undefined && entry.content.kind !== 'sealed'
  const text = entry
    ? truncate(line, lineLengthMax, '…')
    : `not set${isPartial ? ', or restricted' : ''}`
  return (
    <span>
      {flag ?? (isPlain ? <code>{text}</code> : <span class="quiet">{text}</span>)}
      {isDifferent && <span class="tag">differs</span>}
      {isShared && <span class="tag">shared</span>}
      {entry?.rollout && <span class="tag">rolling out</span>}
    </span>
  )
}

function LongDifference({ from, to }: Readonly<Record<'from' | 'to', ServiceSetting | undefined>>) {
  const difference = useMemo(() => {
    if (!from || !to || Math.max(from.line.length, to.line.length) <= lineLengthMax)
      return undefined
    const isOpaque = [from, to].some(({ entry, flag }) => entry.content.kind === 'sealed' || flag)
    return isOpaque ? undefined : compareContents(from.entry.content, to.entry.content)
  }, [from?.line, to?.line])
  if (difference === undefined) return null
  return (
    <div class="diff">
      <Lines difference={difference} />
    </div>
  )
}
