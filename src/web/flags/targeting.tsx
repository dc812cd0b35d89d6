/** The editor of a flag's rules. */
import { useEffect, useState } from 'preact/hooks'
import { canonicalText, type Json } from '../../core/signing/index.js'
import { keepUsers, type StoredFlag, type Targeted } from '../../domain/flags/index.js'
import { Notice, Panel, submitTo } from '../parts/layout.js'
import { linkTo } from '../routes.js'
import type { ComposedWrite } from '../values/composed-proposal.js'
import { flagDraftOf, flagValueOf, isSoundFlag, type FlagDraft } from './flag-draft.js'
import { FlagFields } from './flag-fields.js'
import type { TriedDraft } from './try-user.js'

interface TargetingProps {
  readonly path: string
  readonly stored: StoredFlag & { readonly modRevision: number }
  /** The value at the path of `stored`. After a kill switch, the two differ. */
  readonly current: Json | undefined
  readonly now: Targeted | undefined
  readonly propose: (write: ComposedWrite) => void
  /** Gets the rules while they are edited, and undefined otherwise. */
  readonly tryOut: (draft: TriedDraft | undefined) => void
}

interface Draft extends FlagDraft {
  /** The flag with which the editing began. */
  readonly base: TargetingProps['stored']
}

function draftOf({ stored, now }: TargetingProps): Draft {
  // A flag that is only `true` must stay on for the users whom no new rule matches.
  const isPlain = stored.flag.rules.length === 0 && now?.rules.length === 0
  return {
    ...flagDraftOf(stored),
    base: stored,
    otherwise: (isPlain ? now : stored.flag).otherwise,
  }
}

const editedValue = (draft: Draft): Json =>
  keepUsers(draft.base.path, draft.base.value, flagValueOf(draft))

export function Targeting(props: TargetingProps) {
  const { path, stored, current, propose, tryOut } = props
  const [fresh, setFresh] = useState(() => draftOf(props))
  const [edited, setEdited] = useState<Draft>()
  const [isChecked, setChecked] = useState(false)
  if (fresh.base.modRevision !== stored.modRevision) setFresh(draftOf(props))
  const draft = edited ?? fresh
  const { base } = draft
  const isSound = isSoundFlag(draft)
  const isSetAside =
    stored.flag.rules.length > 0 && canonicalText(current ?? []) !== canonicalText(stored.value)
  useEffect(
    () => tryOut(edited && (isSound ? { value: editedValue(edited) } : 'unfinished')),
    [edited],
  )
  const submit = (): void => {
    setChecked(true)
    if (isSound)
      propose({ path: base.path, value: editedValue(draft), seenRevision: base.modRevision })
  }
  return (
    <Panel
      title="Targeting"
      actions={<a href={linkTo(['propose'], { path: base.path, json: 1 })}>Edit as JSON</a>}
    >
      <form class="stack" noValidate onSubmit={submitTo(submit)}>
        {base.modRevision !== stored.modRevision && edited !== undefined && (
          <Notice tone="warn">
            The flag has changed since you began. Your rules would overwrite that.
          </Notice>
        )}
        {isSetAside && (
          <Notice>A switch has set these rules aside. Proposing them brings them back.</Notice>
        )}
        <FlagFields
          {...{ draft, isChecked }}
          folder={base.path === path ? undefined : path}
          change={(next) => setEdited({ ...next, base })}
        />
        {(edited !== undefined || isSetAside) && (
          <p class="buttons">
            <button type="submit" class="first">
              Continue
            </button>
            <button
              type="button"
              disabled={edited === undefined}
              onClick={() => setEdited(undefined)}
            >
              Discard my edits
            </button>
          </p>
        )}
      </form>
    </Panel>
  )
}
