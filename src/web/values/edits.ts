import { isPath, readSealedFor } from '../../core/approval/index.js'
import { badInput } from '../../base/failures.js'
import {
  readCurrent,
  readTypedJson,
  recipientsOf,
  verifyRecipients,
  type ProposedOp,
  chooseRecipients,
  type RecipientChoice,
} from '../../client/api/in-browser.js'
import { flagInValue, hasVariants, isUnderFlags } from '../../domain/flags/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import type { Json } from '../../core/signing/index.js'
import type { EntryContent } from '../../core/state-machine/index.js'
import { flagDraftOf, isSoundFlag, type FlagDraft } from '../flags/flag-draft.js'
import { nodeClient } from '../node-client.js'
import {
  readGivenSecret,
  sealGivenSecret,
  secretTypeOf,
  type SecretType,
} from '../../tasks/file-sync/index.js'
import { readServiceRecords } from '../../client/changes/index.js'

/** `kept` reuses the sealed value of an earlier change unchanged, since the page cannot decrypt it. */
export type EditForm = 'json' | 'text' | 'secret' | 'kept' | 'delete'

export interface ValueEdit {
  /** A unique key for the row. */
  readonly number: number
  readonly path: string
  /** True if the user enters the path. */
  readonly isNew: boolean
  readonly form: EditForm
  readonly text: string
  /** Set while a flag is edited in its fields. `text` has what they last gave when they were sound. */
  readonly flag?: FlagDraft | undefined
  /** The text with which the form began, if the log has that value already. */
  readonly loggedText?: string
  /** True while `text` is empty only because a stored draft could not have it. */
  readonly isLost?: boolean
  /** Kept apart from `text`, so that no click can turn a secret into a plain value. */
  readonly secret: string
  /** A secret that was typed as JSON. It keeps its type while it is not edited. */
  readonly typedSecret?: string
  /** The type of the value with which the form began, if a new secret must keep it. */
  readonly type?: SecretType | undefined
  /** The services that can open the secret, separated by commas. Empty for all that read the path. */
  readonly services: string
  readonly sealed?: Extract<ProposedOp, { sealed: object }>['sealed']
  readonly isDetached: boolean
  /** The revision of the value that the user started from. */
  readonly seenRevision?: number
}

let edits = 0

export function newEdit(path: string): ValueEdit {
  const empty = { text: '', secret: '', services: '', isDetached: false }
  return { ...empty, number: ++edits, path, isNew: true, form: 'json' }
}

export function editOf(op: ProposedOp): ValueEdit {
  const edit = { ...newEdit(op.path), isNew: false }
  if ('value' in op) {
    const { form, text } = typedAs(op.value)
    const isFlag = isUnderFlags(op.path) && hasVariants(op.value)
    const stored = isFlag ? flagInValue(op.path, op.value) : undefined
    const flag = stored && flagDraftOf(stored)
    const type = secretTypeOf({ kind: 'value', value: op.value })
    return { ...edit, form, text, flag, type, loggedText: text, isDetached: op.detach === true }
  }
  if (!('sealed' in op)) return { ...edit, form: 'delete' }
  const services = readSealedFor(op.sealed)?.map(({ service }) => service) ?? []
  const type = secretTypeOf({ kind: 'sealed', ...op.sealed })
  return { ...edit, form: 'kept', sealed: op.sealed, services: services.join(', '), type }
}

/** Returns an op that writes this content again. */
export function putOf(path: string, content: EntryContent): ProposedOp {
  if (content.kind !== 'sealed')
    return { action: 'put', path, value: content.value, detach: content.kind === 'detached' }
  const { ciphertext, keyReference } = content
  return { action: 'put', path, sealed: { ciphertext, keyReference } }
}

/** A text field would hide control characters, and change line ends. */
const isPlainText = (text: string): boolean =>
  text.split('\n').every((line) => escapeLine(line) === line)

function typedAs(value: Json): Pick<ValueEdit, 'form' | 'text'> {
  if (typeof value === 'string' && isPlainText(value)) return { form: 'text', text: value }
  return { form: 'json', text: JSON.stringify(value, null, 2) }
}

/** Switches the input form. The text is converted between JSON and plain text where the meaning stays the same. */
export function inForm(edit: ValueEdit, form: EditForm): ValueEdit {
  const { text } = edit
  const read = readTypedJson(text)
  if (
    edit.form === 'json' &&
    form === 'text' &&
    read.kind === 'ok' &&
    typeof read.value === 'string'
  ) {
    return { ...edit, form, text: read.value }
  }
  const isWord = text.trim() !== '' && read.kind === 'refused' && !/^\s*[[{"]/.test(text)
  const isQuoted = edit.form === 'text' && form === 'json' && isWord
  return { ...edit, form, text: isQuoted ? JSON.stringify(text) : text }
}

/** Moves what was typed as a plain value into the field for a secret. */
export function asSecret(edit: ValueEdit): ValueEdit {
  const { text } = inForm(edit, 'text')
  const isTyped = edit.form === 'json' && text === edit.text
  const emptied = { ...edit, text: '', flag: undefined }
  return { ...emptied, form: 'secret', secret: text, ...(isTyped && { typedSecret: text }) }
}

const servicesOf = ({ services }: ValueEdit): readonly string[] => [
  ...new Set(services.match(/[^\s,]+/g)),
]

/** Readers may have come and gone since the secret that this edit replaces was sealed. */
export async function withPresentReaders(edit: ValueEdit): Promise<ValueEdit> {
  const { kept, added } = await readChoice(edit.path, servicesOf(edit))
  return { ...edit, services: [...kept, ...added].join(', ') }
}

export const isPlain = ({ form }: ValueEdit): boolean => form === 'json' || form === 'text'

/** Reports whether nothing was typed or chosen since the edit began as `first`. */
export function isUntouched(edit: ValueEdit, first: ValueEdit): boolean {
  const choicesOf = ({ form, text, flag, secret, services }: ValueEdit): string =>
    JSON.stringify([form, text, flag, secret, services])
  return choicesOf(edit) === choicesOf(first)
}

export const lostText = 'Enter this again. A draft stores nothing that may be a secret.'

export interface Problems {
  readonly path?: string
  readonly value?: string
}

/** Validates an edit as far as possible without the cluster. */
export function problemsOf(edit: ValueEdit, all: readonly ValueEdit[]): Problems {
  const { path, form, text } = edit
  if (!isPath(path)) {
    return {
      path: 'A path looks like /prod/payments/timeout_ms: letters, digits and . _ ~ - in each segment.',
    }
  }
  if (edit.isNew && all.some((other) => other !== edit && other.path === path)) {
    return { path: 'This path is already part of the change.' }
  }
  if (edit.isLost === true && isPlain(edit)) return { value: lostText }
  if (form === 'json' && edit.flag && !isSoundFlag(edit.flag))
    return { value: 'The flag is unfinished.' }
  const read = form === 'json' ? readTypedJson(text) : null
  return read?.kind === 'refused' ? { value: read.why } : {}
}

/** Converts a valid edit to an op. A secret is encrypted here, before anything is sent. */
export async function opOf(
  edit: ValueEdit,
  documents: Parameters<typeof recipientsOf>[0],
): Promise<ProposedOp> {
  const { path, form, text, sealed, isDetached } = edit
  if (form === 'delete') return { action: 'delete', path }
  if (form === 'kept' && sealed !== undefined) return { action: 'put', path, sealed }
  if (form === 'secret') {
    const named = servicesOf(edit)
    const services =
      named.length > 0
        ? await recipientsOf(documents, named)
        : await verifyRecipients(documents, await readChoice(path))
    if (services.length === 0)
      throw badInput(
        `No service was invited to read ${path}.`,
        'Name the services that can open it.',
      )
    return {
      action: 'put',
      path,
      sealed: await sealGivenSecret(path, await secretOf(edit), services),
    }
  }
  const value = form === 'text' ? text : (JSON.parse(text) as Json)
  return { action: 'put', path, value, ...(isDetached && { detach: true }) }
}

/** A path that the user has entered may have a value too. */
async function secretOf({
  path,
  secret,
  typedSecret,
  type: known,
}: ValueEdit): Promise<Json | Uint8Array> {
  const type =
    known ?? secretTypeOf((await readCurrent(nodeClient, [path])).entries.get(path)?.content)
  const read = readTypedJson(secret)
  const isJson = type === undefined && secret === typedSecret && read.kind === 'ok'
  return isJson ? read.value : readGivenSecret(path, secret, type)
}

/** Finds the services that get a secret unless its author names others. */
async function readChoice(path: string, had?: readonly string[]): Promise<RecipientChoice> {
  return chooseRecipients(await readServiceRecords(nodeClient), path, had)
}
