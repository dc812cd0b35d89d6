/**
 * Check 14 for values (docs/reference/approval-model.md): every value passes all schemas that cover its path. So a value
 * is validated before it is written, and existing values are validated before a schema takes effect.
 */
import { predates } from '../approval/bodies/features.js'
import { asDocument } from '../approval/documents/stored.js'
import type { SchemaDocument, Service } from '../approval/documents/types.js'
import { isLayoutPath } from '../approval/layout-path.js'
import { limits } from '../approval/limits.js'
import { tooMuchWork, validateEntry, workOfEntry } from '../approval/schemas/check-entry.js'
import { literalPrefix } from '../approval/schemas/file-schema.js'
import type { Work } from '../approval/schemas/work.js'
import { checkSealed } from '../approval/sealing.js'
import type { Op, Path, ProposeBody } from '../approval/types.js'
import { refusal, type Refusal } from '../../base/errors.js'
import { machineText } from '../../base/refusals/machine-texts.js'
import { isObject } from '../../base/unknown-json.js'
import { encodeCanonical } from '../signing/canonical-json.js'
import { sha256Hex } from '../signing/hash.js'
import { asJson } from '../signing/json.js'
import type { EntryContent } from './events.js'
import { contentAfter, valueIn, type Parts, type Write } from './state/config-tree.js'
import type { EntryRow } from './state/records.js'
import type { State } from './state/state.js'

/** A path with its new content, which is undefined for a deletion. */
interface PendingValue {
  readonly path: Path
  readonly content: EntryContent | undefined
}

/** `partsOf` decodes the detached parts, and is called only if one must be validated. */
export function checkValues(
  { state }: { readonly state: State },
  ops: readonly Op[],
  partsOf: () => Parts,
): Refusal | null {
  const isBound = state.governance.schemas.size > 0 || writesSchemas(ops)
  if (!isBound) return null
  const parts = ops.some((op) => 'detached' in op) ? partsOf() : noParts
  const written = ops.map((op) => ({ path: op.path, content: contentAfter(op, parts) }))
  return checkWritten({ state }, written)
}

/** A change that writes a schema also triggers validation of the existing values. */
export const writesSchemas = (ops: readonly Op[]): boolean => ops.some(({ path }) => isSchema(path))

const noParts: ReadonlyMap<never, never> = new Map<never, never>()

export function checkWritten(
  { state }: { readonly state: State },
  written: readonly PendingValue[],
): Refusal | null {
  const work = workOfEntry()
  const documents = written.flatMap(pendingSchema)
  if (documents.length > 0) return checkSchemas(state, documents, work)
  const { schemas } = state.governance
  if (schemas.size === 0) return null
  for (const { path, content } of written) {
    const fault = checkAgainstSchemas(state, schemas, { path, content }, work)
    if (fault !== null) return fault
  }
  return null
}

/** Returns the paths whose values fail a schema that is newer than `since`. A value that is too costly to check counts as fitting. */
export function findMisfits(
  state: State,
  writes: readonly Write[],
  since: number,
): readonly Path[] {
  const work = workOfEntry()
  const schemas = new Map(
    [...state.governance.schemas].filter(([name]) => state.modRevision(folder + name) > since),
  )
  return writes.flatMap(({ op: { path }, content }) => {
    const fault =
      work.left < 0 ? null : checkAgainstSchemas(state, schemas, { path, content }, work)
    return fault?.code === 'SCHEMA_INVALID' ? path : []
  })
}

type NamedSchema = readonly [name: string, document: SchemaDocument]

const folder = '/sys/schemas/'

const isSchema = (path: Path): boolean => path.startsWith(folder)

function pendingSchema({ path, content }: PendingValue): readonly NamedSchema[] {
  // The document was validated by an earlier check.
  return isSchema(path) && content?.kind === 'value'
    ? [[path.slice(folder.length), asDocument('schema', content.value)]]
    : []
}

/** A sealed value cannot be validated and passes. Its readers must check it themselves. A layout is no setting. */
function checkAgainstSchemas(
  { governance }: State,
  schemas: ReadonlyMap<string, SchemaDocument>,
  { path, content }: PendingValue,
  work: Work,
): Refusal | null {
  if (content === undefined || content.kind === 'sealed') return null
  if (isLayoutPath(path) && !predates(governance, 'layouts')) return null
  const entry = { path, value: content.value, isDetached: content.kind === 'detached' }
  return validateEntry(schemas, entry, work, governance.featureLevel)
}

function checkSchemas(state: State, documents: readonly NamedSchema[], work: Work): Refusal | null {
  const after = new Map([...state.governance.schemas, ...documents])
  const globs = [...after.values()].reduce((sum, { paths }) => sum + paths.length, 0)
  if (globs > limits.schemaGlobsInClusterMax) {
    const message = machineText.tooManySchemaGlobs({
      count: globs,
      most: limits.schemaGlobsInClusterMax,
    })
    return refusal('TOO_LARGE', message, { globs })
  }
  for (const [name, document] of documents) {
    const only = new Map([[name, document]])
    const check = (path: Path, row: EntryRow | undefined): Refusal | null => {
      // Skipping a sealed or deleted value counts as work too.
      if (--work.left < 0) return tooMuchWork(path)
      const fault = checkAgainstSchemas(state, only, { path, content: row?.content }, work)
      return fault && aboutExistingValue(fault)
    }
    const digest = sha256Hex(encodeCanonical(asJson(document)))
    for (const glob of document.paths) {
      // The level is in the name, because it decides what a range costs.
      const values = {
        name: `${digest}@${state.governance.featureLevel}`,
        start: literalPrefix(glob),
      }
      const fault = state.passedRanges.firstFault(values, work, check)
      if (fault !== null) return fault
    }
  }
  return null
}

function aboutExistingValue({ code, message, details }: Refusal): Refusal {
  const text =
    code === 'SCHEMA_INVALID' ? machineText.existingValueFails({ why: message }) : message
  return refusal(code, text, details)
}

/**
 * Check 14 (docs/reference/approval-model.md) for sealed values. They are checked only at proposal: a service that
 * changes its recipient later must have all its values sealed again anyway. A rollback is exempt, because it restores
 * the previous value whatever its recipients.
 */
export function checkSealedValues(
  { state }: { readonly state: State },
  body: ProposeBody,
  parts: Parts,
  pending: readonly Service[],
): Refusal | null {
  if (predates(state.governance, 'sealing')) return null
  const { kind, ops, rollback } = body
  if (kind === 'rollback') return null
  const all = [...ops, ...(rollback?.ops ?? [])]
  return checkSealedOps({ state }, all, pending) ?? checkNotDisguised(state, body, () => parts)
}

/** Over HTTP a sealed value is a mapping with these two fields, so readers could not tell such a plain value from it. */
export function checkNotDisguised(
  { governance }: State,
  { kind, ops, rollback }: ProposeBody,
  partsOf: () => Parts,
): Refusal | null {
  if (predates(governance, 'effects')) return null
  if (kind === 'rollback') return null
  const all = [...ops, ...(rollback?.ops ?? [])]
  const parts = all.some((op) => 'detached' in op) ? partsOf() : noParts
  for (const op of all) {
    const value = valueIn(contentAfter(op, parts))
    if (!isObject(value)) continue
    if (typeof value['ciphertext'] !== 'string' || typeof value['keyReference'] !== 'string')
      continue
    const message = `The plain value for ${op.path} looks like a sealed one. Propose it as sealed, or rename its fields.`
    return refusal('SEAL_MISFIT', message, { path: op.path })
  }
  return null
}

/** `pending` are the services that will have joined before these values take effect. */
export function checkSealedOps(
  { state }: { readonly state: State },
  ops: readonly Op[],
  pending: readonly Service[] = [],
): Refusal | null {
  const { services, featureLevel } = state.governance
  for (const op of ops) {
    if (!('sealed' in op)) continue
    const fault = checkSealed(
      op.path,
      op.sealed,
      (name) => services.get(name) ?? pending.find((one) => one.name === name),
      featureLevel,
    )
    if (fault !== null) return fault
  }
  return null
}
