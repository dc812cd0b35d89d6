/**
 * The answer to a message can confirm a guess at whatever its checks compare it with. So the sender must be allowed to
 * read all that before any such check runs (docs/reference/access-rules.md#answers-to-messages). Writing a path needs no such
 * right.
 */
import { predates } from '../../approval/bodies/features.js'
import { asDocument } from '../../approval/documents/stored.js'
import {
  documentsAgainst,
  isRestrictedBy,
  overlapsSome,
  restrictionsAgainst,
  type Restriction,
} from '../../approval/read-rights.js'
import { changesRedactedBy } from '../../approval/redaction.js'
import type { Hex16, Id, Path, ProposeBody } from '../../approval/types.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { shortId } from '../../../base/short-id.js'
import { listOf, membersOf } from '../../../base/unknown-json.js'
import type { Admitted, AdmittedMessage } from '../admit.js'
import type { ReadContext } from '../apply-context.js'
import { schemaDocumentAt } from '../../approval/schemas/check-schema.js'
import { fileGlobsOf } from '../../approval/schemas/file-schema.js'
import type { Json } from '../../signing/json.js'
import { writesSchemas } from '../check-values.js'
import { pathsOfAll } from '../paths-of-all.js'
import type { Parts } from '../state/config-tree.js'
import { inOwnSlice } from '../state/large-change.js'
import { areAllRedacted, writersOf } from './redactions.js'
import { pathsShownBy } from './same-readers.js'

export interface Unreadable {
  /** Completes "may not read ...". It names only what the message names. */
  readonly what: string
  readonly details: Readonly<Record<string, string>>
}

/** The nodes sign these, and they have all values anyway. */
const wordsOfNodes: ReadonlySet<AdmittedMessage['word']> = new Set(['risk', 'detect', 'tally'])

/** An author knows what they have signed, and these tell them no more than that. */
const wordsOfAuthors: ReadonlySet<AdmittedMessage['word']> = new Set([
  'propose',
  'withdraw',
  'activate',
])

export function checkRightToRead(
  context: ReadContext,
  { message, parts }: Admitted,
): Refusal | null {
  const { governance, changes } = context.state
  if (governance.readers.size === 0 || message.word === 'ack' || wordsOfNodes.has(message.word))
    return null
  const { person, changeId } = message.body
  const isOwn = wordsOfAuthors.has(message.word) && changes.get(changeId)?.author === person
  const named = isOwn ? null : findHiddenChange(context, person, changeId)
  if (named !== null) return notAReader(person, named, 'Only its readers can act on it.')
  if (message.word !== 'propose') return null
  const compared = findHiddenInput(context, person, message.body, parts)
  return compared && notAReader(person, compared, letReadersPropose)
}

/** Returns the existing values that a proposal is compared with, if this person may not read them. Null is anonymous. */
export function findHiddenInput(
  context: ReadContext,
  person: Id | null,
  body: ProposeBody,
  parts: Parts,
): Unreadable | null {
  const { governance } = context.state
  const restrictions = restrictionsAgainst(governance, person)
  const schema = findHiddenBySchema(governance, restrictions, body)
  if (schema !== null || body.target === undefined) return schema
  const { changeId } = body.target
  // An earlier layout at an open path can have restricted names. Old levels served layouts whole.
  const named = predates(governance, 'effects') ? [] : pathsShownBy(body, () => parts)
  const isHidden =
    findHiddenChange(context, person, changeId) !== null ||
    hidesSome(restrictions, named) ||
    hasReplacedRedacted(context, person, changeId)
  if (!isHidden) return null
  return { what: `the values from before change ${shortId(changeId)}`, details: { changeId } }
}

function hasReplacedRedacted({ state }: ReadContext, person: Id | null, changeId: Hex16): boolean {
  if (predates(state.governance, 'redactions')) return false
  const redacted = new Set(documentsAgainst(state.governance, person).flatMap(changesRedactedBy))
  const { written = [] } =
    (redacted.size > 0 && state.activationOf(state.changes.get(changeId))) || {}
  return written.some(({ path, previousModRevision }) =>
    areAllRedacted(writersOf(state, path, previousModRevision), redacted),
  )
}

/** A schema is checked against the values again at its activation, and its author may have lost the right by then. */
export function checkSchemaAuthor({ state }: ReadContext, body: ProposeBody): Refusal | null {
  if (predates(state.governance, 'authorities')) return null
  if (!writesSchemas(body.ops)) return null
  const found = findHiddenBySchema(
    state.governance,
    restrictionsAgainst(state.governance, body.person),
    body,
  )
  return found && notAReader(body.person, found, letReadersPropose)
}

/** Every message about a change names the digest of its content. */
function findHiddenChange(
  context: ReadContext,
  person: Id | null,
  changeId: Hex16,
): Unreadable | null {
  const { state } = context
  const change = state.changes.get(changeId)
  const restrictions = restrictionsAgainst(state.governance, person)
  if (change === undefined || restrictions.length === 0) return null
  const isHidden = inOwnSlice(state, `${changeId} hidden from ${person}`, change.paths, () =>
    hidesSome(restrictions, pathsOfAll(context, change)),
  )
  return isHidden ? { what: `change ${shortId(changeId)}`, details: { changeId } } : null
}

function findHiddenBySchema(
  { featureLevel }: { readonly featureLevel: number },
  restrictions: readonly Restriction[],
  { ops, rollback }: ProposeBody,
): Unreadable | null {
  if (!writesSchemas(ops)) return null
  for (const op of [...ops, ...(rollback?.ops ?? [])]) {
    const globs =
      'value' in op && restrictions.length > 0 ? globsReadBy(op.value, featureLevel) : []
    if (globs.some((glob) => typeof glob === 'string' && overlapsSome(restrictions, glob)))
      return { what: `all the values that ${op.path} would check`, details: { path: op.path } }
  }
  return null
}

/** The document has not been validated yet. */
function globsReadBy(document: Json, level: number): readonly unknown[] {
  const paths = listOf(membersOf(document)['paths'])
  if (predates(level, 'fileSchemas')) return paths
  const isValid = schemaDocumentAt(level)(document, '') === null
  const folders = isValid ? fileGlobsOf(asDocument('schema', document)) : []
  return [...paths, ...folders.map((glob) => `${glob}/**`)]
}

const hidesSome = (restrictions: readonly Restriction[], paths: readonly Path[]): boolean =>
  paths.some((path) => isRestrictedBy(restrictions, path))

const letReadersPropose = 'Let one of their readers propose it.'

function notAReader(person: Id, { what, details }: Unreadable, next: string): Refusal {
  return refusal('NOT_A_READER', `${person} may not read ${what}. ${next}`, details)
}
