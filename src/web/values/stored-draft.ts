/** Decides what of a draft the browser may store, and makes a draft of that again. */
import { definedFields } from '../../base/defined-fields.js'
import { readTypedJson } from '../../client/api/in-browser.js'
import type { Json } from '../../core/signing/index.js'
import { proseHoldsSecret } from '../../domain/risk/index.js'
import { isPlain, isUntouched, newEdit, type ValueEdit } from './edits.js'
import type { ChangeDraft } from './prepare.js'

/** The fields are listed, so that a new one is not stored unless somebody decides so. */
type StoredEdit = Pick<ValueEdit, 'path' | 'isNew' | 'form' | 'services' | 'isDetached' | 'type'> &
  Partial<Pick<ValueEdit, 'text' | 'flag' | 'isLost' | 'seenRevision'>>

/** A path stands for an edit that is still as the form began it. */
export type StoredDraft = Partial<Omit<ChangeDraft, 'edits'>> & {
  readonly edits?: readonly (StoredEdit | string)[]
}

type Detector = (path: string, value: Json) => boolean

/** Not even memory keeps a secret once its form is gone. */
export function withoutSealed(typed: Partial<ChangeDraft>): Partial<ChangeDraft> {
  const edits = typed.edits?.map((edit) => ({ ...edit, secret: '', typedSecret: '' }))
  return { ...typed, ...(edits && { edits }) }
}

export function storable(
  { edits, ...fields }: Partial<ChangeDraft>,
  first: readonly ValueEdit[],
  addsSecret: Detector,
): StoredDraft {
  const harmless = Object.entries(fields).filter(
    ([, value]) => typeof value !== 'string' || !proseHoldsSecret(value),
  )
  const stored = edits?.map((edit) =>
    first.some((one) => one.path === edit.path && isUntouched(edit, one))
      ? edit.path
      : storableEdit(edit, addsSecret),
  )
  return { ...Object.fromEntries(harmless), ...(stored && { edits: stored }) }
}

function storableEdit(edit: ValueEdit, addsSecret: Detector): StoredEdit {
  const { path, isNew, form, services, isDetached, type, seenRevision, text, flag } = edit
  const place = { path, isNew, form, services, isDetached, type }
  const seen = seenRevision === undefined ? place : { ...place, seenRevision }
  // `isLost` also keeps a later switch to Text from proposing an empty value.
  const isKept = isPlain(edit) && edit.isLost !== true && !mayBeSecret(edit, addsSecret)
  return isKept ? { ...seen, text, flag } : { ...seen, isLost: true }
}

/** A value that has services was sealed, or was about to be. */
function mayBeSecret(
  { path, form, text, flag, services }: ValueEdit,
  addsSecret: Detector,
): boolean {
  const read = readTypedJson(text)
  const value = form === 'json' && read.kind === 'ok' ? read.value : text
  const texts = [text, JSON.stringify(flag ?? '')]
  return services !== '' || addsSecret(path, value) || texts.some(proseHoldsSecret)
}

export function restored(
  { edits, ...fields }: StoredDraft,
  first: readonly ValueEdit[],
): Partial<ChangeDraft> {
  const all = edits?.flatMap((stored) => {
    if (typeof stored === 'string') return first.filter(({ path }) => path === stored)
    const { loggedText, sealed } = first.find(({ path }) => path === stored.path) ?? {}
    return { ...newEdit(stored.path), ...definedFields({ loggedText, sealed }), ...stored }
  })
  return { ...fields, ...(all && { edits: all }) }
}
