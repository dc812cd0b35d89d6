/** What a person has typed for one path, and the op that comes of it. */
import { isPath, readSealedFor } from '../../approval/index.js'
import { recipientsOf, sealValue, type ProposedOp } from '../../client/in-browser.js'
import { escapeLine } from '../../client/review/index.js'
import type { Json } from '../../signing/index.js'
import type { EntryContent } from '../../state-machine/index.js'
import { nodeValues } from './node-values.js'
import { readTypedJson } from './typed-json.js'

/** `kept`: a sealed value of an earlier change, which nobody here can open, as it is. */
export type EditForm = 'json' | 'text' | 'secret' | 'kept' | 'delete'

export interface Edit {
  /** Tells the rows of a form apart. */
  readonly number: number
  readonly path: string
  /** The path is still to be typed. */
  readonly isNew: boolean
  readonly form: EditForm
  readonly text: string
  /** Apart from `text`, so that no click turns a secret into a plain value. */
  readonly secret: string
  /** Who can open the secret: names, separated by commas. */
  readonly services: string
  readonly sealed?: Extract<ProposedOp, { sealed: object }>['sealed']
  readonly isDetached: boolean
  /** The revision of the value that the person has started from. */
  readonly seenRevision?: number
}

let edits = 0

export function newEdit(path: string): Edit {
  const empty = { text: '', secret: '', services: '', isDetached: false }
  return { ...empty, number: ++edits, path, isNew: true, form: 'json' }
}

export function editOf(op: ProposedOp): Edit {
  const edit = { ...newEdit(op.path), isNew: false }
  if ('value' in op) return { ...edit, ...typedAs(op.value), isDetached: op.detach === true }
  if (!('sealed' in op)) return { ...edit, form: 'delete' }
  const services = readSealedFor(op.sealed.keyReference)?.map(({ service }) => service) ?? []
  return { ...edit, form: 'kept', sealed: op.sealed, services: services.join(', ') }
}

/** The op that writes this content again. */
export function putOf(path: string, content: EntryContent): ProposedOp {
  if (content.kind !== 'sealed')
    return { action: 'put', path, value: content.value, detach: content.kind === 'detached' }
  const { ciphertext, keyReference } = content
  return { action: 'put', path, sealed: { ciphertext, keyReference } }
}

/** A text field would hide control characters, and change line ends. */
const isPlainText = (text: string): boolean =>
  text.split('\n').every((line) => escapeLine(line) === line)

function typedAs(value: Json): Pick<Edit, 'form' | 'text'> {
  if (typeof value === 'string' && isPlainText(value)) return { form: 'text', text: value }
  return { form: 'json', text: JSON.stringify(value, null, 2) }
}

/** What was typed is carried over between JSON and text, as far as it means the same. */
export function inForm(edit: Edit, form: EditForm): Edit {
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

const servicesOf = ({ services }: Edit): readonly string[] => [
  ...new Set(services.match(/[^\s,]+/g)),
]

export interface Problems {
  readonly path?: string
  readonly value?: string
}

/** What can be said without asking the cluster. */
export function problemsOf(edit: Edit, all: readonly Edit[]): Problems {
  const { path, form, text } = edit
  if (!isPath(path)) {
    return {
      path: 'A path looks like /prod/payments/timeout_ms: letters, digits and . _ ~ - in each segment.',
    }
  }
  if (edit.isNew && all.some((other) => other !== edit && other.path === path)) {
    return { path: 'This path is already part of the change.' }
  }
  const read = form === 'json' ? readTypedJson(text) : null
  return read?.kind === 'refused' ? { value: read.why } : {}
}

/** Of an edit without problems. A secret is sealed here, before anything is sent. */
export async function opOf(edit: Edit): Promise<ProposedOp> {
  const { path, form, text, secret, sealed, isDetached } = edit
  if (form === 'delete') return { action: 'delete', path }
  if (form === 'kept' && sealed !== undefined) return { action: 'put', path, sealed }
  if (form === 'secret') {
    const services = await recipientsOf(nodeValues, servicesOf(edit))
    return { action: 'put', path, sealed: await sealValue(path, secret, services) }
  }
  const value = form === 'text' ? text : (JSON.parse(text) as Json)
  return { action: 'put', path, value, ...(isDetached && { detach: true }) }
}
