/** The form to edit, preview and sign a proposal. The previewed bytes are signed, so any edit discards the preview. */
import type { ComponentChildren } from 'preact'
import { useContext, useEffect, useRef, useState } from 'preact/hooks'
import {
  isPath,
  isSystemPath,
  isTicket,
  limits,
  type ProposeBody,
} from '../../core/approval/index.js'
import { counted } from '../../base/wording.js'
import { titleOf, titleOfEdits } from '../../client/api/in-browser.js'
import {
  replacesSecret,
  type ChangeRequest,
  type ClusterReads,
} from '../../client/changes/index.js'
import { falseAlarmsIn, withFalseAlarms, withoutFalseAlarms } from '../../domain/risk/index.js'
import type { OpenedChange } from '../changes/open-answer.js'
import type { Settled } from '../http.js'
import { CannotSign, useObstacles } from '../keys/can-sign.js'
import { useSigner, type PageSigner } from '../keys/signer.js'
import { FailureNote } from '../parts/answered.js'
import { Field, Notice, submitTo } from '../parts/layout.js'
import { TitleLink } from '../parts/user-text.js'
import { ViewRevision } from '../view-revision.js'
import { EditFields } from './edit-fields.js'
import { asSecret, newEdit, problemsOf, type ValueEdit } from './edits.js'
import { EndField, endProblem } from './end-field.js'
import { FoundSecrets } from './found-secrets.js'
import { OldSecretField, replacesValue, withRotation } from './old-secret.js'
import { settle } from '../settled.js'
import { prepare, type ChangeDraft, type PreparedProposal } from './prepare.js'
import { isAccepted, Previews, type PreviewSeries } from './preview.js'
import { TicketField, useTicketNeed, type TicketNeed } from './ticket-field.js'
import { useDraft, useDraftOwners, type Typed } from './use-draft.js'

interface Previewed {
  readonly typed: Typed
  readonly signer: PageSigner
  readonly outcome: Settled<readonly PreparedProposal[]>
}

export interface ProposalFields {
  readonly draft: ChangeDraft
  readonly change: (more: Typed) => void
  /** Problems are shown only after the user has asked for a preview. */
  readonly isChecked: boolean
}

/** Takes the place of the list of paths. */
interface EditTable {
  readonly render: (fields: ProposalFields) => ComponentChildren
  /** Returns the edits of each change. */
  readonly split: (edits: readonly ValueEdit[]) => readonly (readonly ValueEdit[])[]
}

interface Props {
  /** The request without `edits`. */
  readonly fixed: ChangeRequest
  readonly edits: readonly ValueEdit[]
  /** Hides the fields of `edits`. The preview still shows them. */
  readonly isFixed?: boolean
  /** True if exactly the paths of `edits` must lose their values, and nothing may bring those back. */
  readonly isForGood?: boolean
  /** True if `fixed` is known to replace a secret, so that the question need not wait for a preview. */
  readonly isKnownRotation?: boolean
  /** Set if the draft goes on although the address or `fixed` changes. */
  readonly draftName?: string
  /** Lines that the reason gets whatever its author types. */
  readonly notes?: string
  readonly table?: EditTable
  /** The open change that gets a next revision. Without it, a new change is proposed. */
  readonly revises?: OpenedChange | undefined
  readonly copies?: OpenedChange | undefined
  readonly rewrites?: ClusterReads | undefined
  readonly series?: PreviewSeries | undefined
  /** A placeholder for the preview. */
  readonly outlook?: ComponentChildren
  /** An introduction. */
  readonly children?: ComponentChildren
}

export function ProposalForm(props: Props) {
  const owners = useDraftOwners()
  return <Form key={owners.at(-1)} {...props} owners={owners} />
}

function Form(props: Props & { readonly owners: readonly string[] }) {
  const { fixed, edits, isFixed = false, isKnownRotation = false, table, owners } = props
  const { revises, copies, rewrites, notes, isForGood = false } = props
  const signer = useSigner()
  const obstacle = useObstacles()('propose')
  const paths = [...fixed.ops, ...edits].map(({ path }) => path)
  // A draft that began with an earlier revision or other values would undo or misdescribe the later ones.
  const origin = [location.hash, revises?.opened.contentDigest, fixed.title, fixed.reason, ...paths]
  const kept = useDraft({ owners, name: props.draftName ?? origin.join(), edits, paths })
  const openedAt = useContext(ViewRevision)
  const { title = '', reason = '', ticket = '', lasts = '', activate } = fixed
  const isEmergency = fixed.emergency === true
  const draftOf = (typed: Typed): ChangeDraft => ({
    edits,
    title,
    reason,
    ticket,
    lasts,
    isEmergency,
    isManual: activate === 'manual',
    ...typed,
    // Edits that this form cannot show must not come from an earlier draft.
    ...(isFixed && { edits }),
  })
  const draft = draftOf(kept.typed)
  const [isChecked, setChecked] = useState(false)
  const [isAsking, setAsking] = useState(false)
  // The form is locked while signing, since an edit would discard the preview and with it the result.
  const [isSigning, setSigning] = useState(false)
  const [previewed, setPreviewed] = useState<Previewed | null>(null)
  const [proposed, setProposed] = useState<readonly ProposeBody[]>([])
  const [rotatedPaths, setRotatedPaths] = useState<readonly string[]>([])
  const outcome =
    previewed?.typed === kept.typed && previewed.signer === signer ? previewed.outcome : null
  const isRollback = fixed.target !== undefined
  const ticketNeed = useTicketNeed(draft, fixed)
  const form = useRef<HTMLFormElement>(null)
  const result = useRef<HTMLDivElement>(null)
  useEffect(() => {
    if (outcome !== null) result.current?.focus()
  }, [outcome])
  // A problem may be in a row far from the button.
  const [refusals, setRefusals] = useState(0)
  useEffect(() => {
    if (refusals > 0)
      form.current?.querySelector('[role=alert]')?.scrollIntoView({ block: 'center' })
  }, [refusals])

  const change = (more: Typed): Typed => kept.change({ isOrdinary: false, ...more })
  const isRotation = (some: readonly ValueEdit[]): boolean =>
    isKnownRotation ||
    (!isForGood && some.some(replacesValue)) ||
    [...fixed.ops, ...some].some(({ path }) => rotatedPaths.includes(path))
  const split = table?.split ?? ((all) => [all])
  const defaultTitleOf = (some: readonly ValueEdit[]): string =>
    isFixed || isRollback ? '' : titleOfDraft(fixed, some)
  const defaultTitle = split(draft.edits).map(defaultTitleOf).join('; ')
  // A rollback, and what undoes one, has no rollback of its own.
  const isSettled = isRollback || isForGood || (isFixed && fixed.rollback?.plan === 'none')
  const prepareAll = async (
    asked: ChangeDraft,
    by: PageSigner,
  ): Promise<readonly PreparedProposal[]> => {
    const all: PreparedProposal[] = []
    for (const some of split(asked.edits)) {
      const generated = asked.title.trim() === '' && { title: defaultTitleOf(some) }
      const part = { ...withOnly(asked, some), ...generated }
      const request = { ...(isRotation(some) ? withRotation(fixed, asked) : fixed), ...generated }
      all.push(
        await prepare(part, request, { signer: by, revises, copies, rewrites, notes, openedAt }),
      )
    }
    return all
  }
  const ask = async (typed: Typed): Promise<void> => {
    const asked = draftOf(typed)
    setChecked(true)
    if (signer === null || isAsking) return
    if (
      !isSound(asked, defaultTitle) ||
      (isRotation(asked.edits) && asked.oldSecret === undefined)
    ) {
      setRefusals(refusals + 1)
      return
    }
    setAsking(true)
    setPreviewed(null)
    const prepared = await settle(() => prepareAll(asked, signer))
    // Only the diff shows every secret that is replaced: at a path that was typed in, or by a copy of another change.
    const unasked = split(asked.edits).flatMap((some, at) =>
      prepared.kind === 'ready' && !isRotation(some) && !isSettled
        ? (prepared.value[at]?.diff.filter(replacesSecret) ?? [])
        : [],
    )
    if (unasked.length > 0) setRotatedPaths([...rotatedPaths, ...unasked.map(({ path }) => path)])
    else setPreviewed({ typed, signer, outcome: prepared })
    setAsking(false)
  }
  // What is proposed leaves the draft at once, so that a failure of the next change cannot have it proposed twice.
  const sent = (
    by: PageSigner,
    { message }: PreparedProposal,
    rest: readonly PreparedProposal[],
  ): void => {
    if (rest.length === 0) return kept.forget()
    const left = new Set(rest.flatMap(({ diff }) => diff.map(({ path }) => path)))
    const typed = change({ edits: draft.edits.filter(({ path }) => left.has(path)) })
    setPreviewed({ typed, signer: by, outcome: { kind: 'ready', value: rest } })
    setProposed((before) => [...before, message.body])
  }
  // No single change is the result of several, so the form stays and lists them.
  const listing = (last: readonly PreparedProposal[]): PreviewSeries => ({
    proposed() {
      setProposed([...proposed, ...last.map(({ message }) => message.body)])
      kept.startOver()
      setChecked(false)
      setSigning(false)
    },
  })
  const isReady = outcome?.kind === 'ready' && outcome.value.every(isAccepted)
  const isEmpty = table !== undefined && draft.edits.length === 0
  const fields = { draft, change, isChecked }
  return (
    <div class={table ? 'propose with-table' : 'propose'}>
      <form
        ref={form}
        class={table ? undefined : 'panel stack'}
        inert={isSigning}
        onSubmit={submitTo(() => isEmpty || ask(kept.typed))}
      >
        <CannotSign
          obstacle={isEmpty ? null : obstacle}
          to="propose. What you type here, except secrets, is kept until you come back"
        />
        {kept.isRestored && !isEmpty && (
          <Notice>
            This is what you typed earlier.{' '}
            <button type="button" class="plain" onClick={kept.startOver}>
              Start over
            </button>
          </Notice>
        )}
        {props.children}
        {table
          ? table.render(fields)
          : !isRollback && !isFixed && <Edits {...fields} arePathsFixed={isForGood} />}
        {!isEmpty && (
          <div class={table ? 'panel stack' : 'stack'}>
            {isRotation(draft.edits) && (
              <OldSecretField {...fields} change={(oldSecret) => change({ oldSecret })} />
            )}
            <Explanation
              {...{ ...fields, ticketNeed, defaultTitle }}
              hasOptions={!isRollback && !(isEmergency && isFixed && activate !== 'manual')}
              mayHurry={
                revises === undefined && !(isEmergency && isFixed) && !paths.some(isSystemPath)
              }
              canEnd={
                !isRollback &&
                !isForGood &&
                (isRotation(draft.edits) ? draft.lasts !== '' : !isFixed || lasts !== '')
              }
            />
          </div>
        )}
        {!isEmpty && (
          <p class="buttons">
            <button
              type="submit"
              class={isReady ? undefined : 'first'}
              disabled={obstacle !== null}
            >
              {isAsking ? 'Checking …' : 'Preview'}
            </button>
            {table && <span>{counted(draft.edits.length, 'edit')}</span>}
            {kept.whyNotStored !== undefined && (
              <span class="quiet">A reload drops this draft, because {kept.whyNotStored}.</span>
            )}
          </p>
        )}
      </form>
      <div ref={result} class="stack propose-result" tabIndex={-1}>
        {proposed.length > 0 && <Proposed bodies={proposed} />}
        {outcome === null && props.outlook}
        {outcome === null && !table && (
          <p class="propose-pending">
            The preview shows the difference, its risk, and who has to approve. Nothing is proposed
            until you sign.
          </p>
        )}
        {outcome?.kind === 'failed' && <FailureNote failure={outcome.failure} />}
        {outcome?.kind === 'failed' && outcome.failure.secretPaths && (
          <FoundSecrets
            paths={outcome.failure.secretPaths}
            edits={draft.edits}
            seal={(edit) =>
              void ask(
                change({ edits: draft.edits.map((one) => (one === edit ? asSecret(one) : one)) }),
              )
            }
            mark={(path) =>
              void ask(change({ reason: withFalseAlarms(draft.reason, [path]) ?? '' }))
            }
          />
        )}
        {outcome?.kind === 'ready' && signer !== null && (
          <Previews
            all={outcome.value}
            isContinued={proposed.length > 0}
            signer={signer}
            series={proposed.length > 0 ? listing(outcome.value) : props.series}
            signing={setSigning}
            askOrdinary={() => void ask(change({ isOrdinary: true }))}
            sent={(accepted, rest) => sent(signer, accepted, rest)}
          />
        )}
      </div>
    </div>
  )
}

function Proposed({ bodies }: { readonly bodies: readonly ProposeBody[] }) {
  return (
    <Notice tone="good">
      <div role="status">
        {bodies.map((body) => (
          <p key={body.changeId}>
            {body.standing === undefined ? 'Proposed' : 'Applied'}: <TitleLink of={body} />
          </p>
        ))}
      </div>
    </Notice>
  )
}

function titleOfDraft({ ops }: ChangeRequest, edits: readonly ValueEdit[]): string {
  if (!edits.every(({ path }) => isPath(path))) return ''
  const [only, other] = edits
  if (only && !other && ops.length === 0 && replacesValue(only))
    return titleOf({ reason: `Rotate ${only.path}` }) ?? ''
  const writes = edits.map(({ path, form }) => {
    return { path, action: form === 'delete' ? 'delete' : 'put' } as const
  })
  return titleOfEdits([...ops, ...writes])
}

/** The reason of one change must not name the paths of another, which its readers may not know. */
function withOnly(draft: ChangeDraft, edits: readonly ValueEdit[]): ChangeDraft {
  if (edits.length === draft.edits.length) return draft
  const marked = falseAlarmsIn(draft.reason)
  const own = edits.map(({ path }) => path).filter((path) => marked.has(path))
  return { ...draft, edits, reason: withFalseAlarms(withoutFalseAlarms(draft.reason), own) ?? '' }
}

function isSound({ edits, title, ticket, lasts }: ChangeDraft, defaultTitle: string): boolean {
  const isFine = (edit: ValueEdit): boolean => Object.keys(problemsOf(edit, edits)).length === 0
  const isLink = ticket.trim() === '' || isTicket(ticket.trim())
  const problem = titleProblem(title, defaultTitle) ?? endProblem(lasts)
  return edits.every(isFine) && isLink && problem === null
}

function titleProblem(title: string, defaultTitle: string): string | null {
  const over = new TextEncoder().encode(title.trim()).length - limits.titleBytesMax
  if (over > 0) return `The title is ${over} bytes too long. Move the details to the reason.`
  return title.trim() + defaultTitle === '' ? 'Say in one line what this change does.' : null
}

function Edits({
  draft: { edits },
  change,
  isChecked,
  arePathsFixed,
}: ProposalFields & { readonly arePathsFixed: boolean }) {
  const folder = edits.at(-1)?.path.replace(/[^/]*$/, '') ?? '/'
  return (
    <>
      {edits.map((edit) => (
        <EditFields
          key={edit.number}
          edit={edit}
          problems={isChecked ? problemsOf(edit, edits) : {}}
          change={(next) => change({ edits: edits.map((each) => (each === edit ? next : each)) })}
          remove={
            arePathsFixed || edits.length === 1
              ? undefined
              : () => change({ edits: edits.filter((each) => each !== edit) })
          }
        />
      ))}
      {!arePathsFixed && edits.length < limits.opsMax && (
        <p>
          <button
            type="button"
            class="plain"
            onClick={() => change({ edits: [...edits, newEdit(folder)] })}
          >
            Add another path
          </button>
        </p>
      )}
    </>
  )
}

function Explanation({
  draft,
  change,
  isChecked,
  hasOptions,
  mayHurry,
  canEnd,
  ticketNeed,
  defaultTitle,
}: ProposalFields & { readonly ticketNeed: TicketNeed; readonly defaultTitle: string } & Readonly<
    Record<'hasOptions' | 'mayHurry' | 'canEnd', boolean>
  >) {
  const { title, reason, isEmergency, isManual } = draft
  const problem = isChecked ? titleProblem(title, defaultTitle) : null
  return (
    <>
      <Field label={defaultTitle === '' ? 'Title' : 'Title (optional)'} problem={problem}>
        <input
          dir="auto"
          value={title}
          placeholder={defaultTitle}
          aria-required={defaultTitle === ''}
          aria-invalid={problem !== null}
          onInput={({ currentTarget }) => change({ title: currentTarget.value })}
        />
      </Field>
      <Field label={isEmergency ? 'Reason' : 'Reason (optional)'}>
        <textarea
          dir="auto"
          rows={3}
          value={reason}
          required={isEmergency}
          onInput={({ currentTarget }) => change({ reason: currentTarget.value })}
        />
      </Field>
      <TicketField
        ticket={draft.ticket}
        need={ticketNeed}
        isChecked={isChecked}
        change={(ticket) => change({ ticket })}
      />
      {canEnd && (
        <EndField lasts={draft.lasts} isChecked={isChecked} change={(lasts) => change({ lasts })} />
      )}
      {hasOptions && (
        <div>
          <label class="choice propose-choice">
            <input
              type="checkbox"
              checked={isManual}
              onChange={() => change({ isManual: !isManual })}
            />{' '}
            Activate by hand <span class="quiet">after it is approved</span>
          </label>
          {mayHurry && (
            <label class="choice propose-choice">
              <input
                type="checkbox"
                checked={isEmergency}
                onChange={() => change({ isEmergency: !isEmergency })}
              />{' '}
              Emergency <span class="quiet">needs fewer approvals, and must be ratified later</span>
            </label>
          )}
        </div>
      )}
    </>
  )
}
