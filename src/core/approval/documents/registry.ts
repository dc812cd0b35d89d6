/**
 * The registry of document kinds under `/sys/`. It maps a path to the kind of change that may write it, and decodes its
 * document. A new kind needs a file in this folder and a row here.
 */
import { refusal, type Refusal } from '../../../base/errors.js'
import { approvalText, fieldText } from '../../../base/refusals/approval-texts.js'
import { measureDepth, valueDepthMax } from '../../signing/canonical-json.js'
import type { Json } from '../../signing/json.js'
import { above, laterKind, predates } from '../bodies/features.js'
import { isSystemPath } from '../forms/path.js'
import { invalid, isId } from '../forms/shape.js'
import type { ChangeKind, Op, Path } from '../types.js'
import { autopilotRow, isolatedRow } from './autopilot.js'
import {
  auditFromRow,
  noiseAcknowledgedRow,
  automationRow,
  clockRow,
  cosignQuorumRow,
  featureLevelRow,
} from './cluster-settings.js'
import type { DocumentKind } from './document-kind.js'
import { federationRow } from './federation.js'
import { freezeRow } from './freeze.js'
import { groupRow } from './group.js'
import { keyRow } from './key.js'
import { nodeRow } from './node.js'
import { personRow } from './person.js'
import { policyRow } from './policy.js'
import { readersRow } from './readers.js'
import { schemaRow } from './schema.js'
import { serviceRow } from './service.js'
import { metricRow } from './signal.js'
import { standingRow } from './standing.js'

const rows = {
  person: personRow,
  key: keyRow,
  group: groupRow,
  policy: policyRow,
  freeze: freezeRow,
  schema: schemaRow,
  node: nodeRow,
  service: serviceRow,
  signal: metricRow,
  readers: readersRow,
  standing: standingRow,
  federation: federationRow,
  featureLevel: featureLevelRow,
  auditFrom: auditFromRow,
  cosignQuorum: cosignQuorumRow,
  automation: automationRow,
  autopilot: autopilotRow,
  isolated: isolatedRow,
  clock: clockRow,
  noiseAcknowledged: noiseAcknowledgedRow,
}

type Rows = typeof rows
export type DocumentName = keyof Rows

export type ValueOfKind<Name extends DocumentName> =
  Rows[Name] extends DocumentKind<infer Value> ? Value : never

/** The decoded document at a path under `/sys/` after an op. */
export type GovernedDocument = {
  readonly [Name in DocumentName]: {
    readonly kind: Name
    /** The last segment of the path. */
    readonly name: string
    readonly value: ValueOfKind<Name>
  }
}[DocumentName]

/** Returns an untyped row, for code that treats all kinds alike. Pass it only values of that kind. */
export function rowOf(kind: DocumentName): AnyRow {
  return rows[kind] as unknown as AnyRow
}

interface AnyRow extends Omit<DocumentKind<unknown>, 'mayDelete'> {
  readonly mayDelete: boolean
}

const kindsByPath = new Map(
  (Object.keys(rows) as DocumentName[]).map((kind) => [rows[kind].path, kind]),
)

/** Returns null if no kind of document owns the path. */
export function locateDocument(
  path: Path,
): { readonly kind: DocumentName; readonly name: string } | null {
  const start = path.lastIndexOf('/') + 1
  const name = path.slice(start)
  const kind = kindsByPath.get(path.slice(0, start))
  if (kind !== undefined) return (rowOf(kind).isName ?? isId)(name) ? { kind, name } : null
  const single = kindsByPath.get(path)
  return single === undefined ? null : { kind: single, name }
}

export function pathOf({ kind, name }: Pick<GovernedDocument, 'kind' | 'name'>): Path {
  const { path } = rows[kind]
  return path.endsWith('/') ? `${path}${name}` : path
}

/** Returns null for an unknown path under `/sys`. */
export function kindOfPath(path: Path): ChangeKind | null {
  if (!isSystemPath(path)) return 'config'
  const place = locateDocument(path)
  return place === null ? null : rowOf(place.kind).change
}

/** Returns the change kind that these paths belong to. For a rollback or an emergency, it differs from `kind`. */
export function kindWritten({
  kind,
  paths,
}: {
  readonly kind: ChangeKind
  readonly paths: readonly Path[]
}): ChangeKind {
  const isByPaths = kind === 'rollback' || kind === 'emergency'
  return isByPaths ? (kindOfPath(paths[0] ?? '') ?? kind) : kind
}

/** Reports whether the path is the document of a service that the same change writes under `/sys/people/`. */
export function isServiceOfPerson(path: Path, paths: readonly Path[]): boolean {
  const place = locateDocument(path)
  return place?.kind === 'service' && paths.includes(pathOf({ ...place, kind: 'person' }))
}

/** Fails with KIND_MISMATCH unless every path fits the kind, and with FEATURE_LEVEL if one needs a later level. */
export function checkKind(kind: ChangeKind, paths: readonly Path[], level: number): Refusal | null {
  const later = laterKind(kind, level)
  if (later !== null) return later
  const mayAddService = kind === 'identity' && !predates(level, 'scopedServices')
  for (const path of paths) {
    if (mayAddService && isServiceOfPerson(path, paths)) continue
    const found = kindOfPath(path)
    // A rollback may write any known path. An emergency may write only outside /sys/.
    const fits =
      kind === 'rollback' ? found !== null : found === (kind === 'emergency' ? 'config' : kind)
    if (!fits) {
      const message =
        found === null
          ? approvalText.pathOfNoKind({ path, kind })
          : approvalText.pathOfOtherKind({ path, needed: found, kind })
      return refusal('KIND_MISMATCH', message, { path, kind, ...(found !== null && { found }) })
    }
    const place = locateDocument(path)
    const laterPath = place === null ? null : above(path, rowOf(place.kind).level, level)
    if (laterPath !== null) return laterPath
  }
  return null
}

/** A feature level, or `stored` for documents that a client has read from the nodes. */
type DecodingLevel = number | 'stored'

type DecodedDocument =
  | { readonly kind: 'ok'; readonly document: GovernedDocument }
  | { readonly kind: 'refused'; readonly refusal: Refusal }

/** Checks only the shape (see transition.ts). Without `level`, every field that this build knows is accepted. */
export function decodeDocument(op: Op, level: DecodingLevel = Infinity): DecodedDocument {
  const place = locateDocument(op.path)
  if (place === null) return refused(invalid(op.path, fieldText.unknownDocument))
  const { mayDelete, check, checkStored, nameField } = rowOf(place.kind)
  if (op.action === 'delete') {
    return mayDelete
      ? decoded(place, 'deleted')
      : refused(invalid(op.path, 'is never deleted; set its status instead'))
  }
  if (!('value' in op)) {
    return refused(invalid(op.path, fieldText.valueNotInline))
  }
  const { path, value } = op
  if (measureDepth(value) > valueDepthMax) return refused(invalid(path, 'is nested too deep'))
  const form = level === 'stored' ? (checkStored ?? check(Infinity)) : check(level)
  const fault = form(value, path)
  if (fault !== null) return refused(fault)
  if (nameField !== undefined && (value as NamedValue)[nameField] !== place.name) {
    return refused(invalid(`${path}.${nameField}`, 'must agree with the path'))
  }
  return decoded(place, value)
}

type NamedValue = Readonly<Record<string, Json>>

/** The value has passed the check of its kind. */
function decoded(
  place: { readonly kind: DocumentName; readonly name: string },
  value: Json,
): DecodedDocument {
  return { kind: 'ok', document: { ...place, value } as unknown as GovernedDocument }
}

function refused(fault: Refusal): DecodedDocument {
  return { kind: 'refused', refusal: fault }
}

export function decodeDocuments(
  ops: readonly Op[],
  level?: DecodingLevel,
):
  | { readonly kind: 'ok'; readonly documents: readonly GovernedDocument[] }
  | { readonly kind: 'refused'; readonly refusal: Refusal } {
  const documents: GovernedDocument[] = []
  for (const op of ops) {
    const one = decodeDocument(op, level)
    if (one.kind === 'refused') return one
    documents.push(one.document)
  }
  return { kind: 'ok', documents }
}
