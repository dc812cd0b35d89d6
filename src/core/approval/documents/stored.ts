/**
 * Gives JSON under `/sys/` the type of its document. Nodes check the form of a document when it is proposed, so its path
 * tells its type. The form is not checked again, because a newer node may know more fields. For JSON that no node has
 * accepted, use `decodeDocument`.
 */
import type { Json } from '../../signing/json.js'
import type { Op, Path } from '../types.js'
import { locateDocument, type DocumentName, type ValueOfKind } from './registry.js'

type DocumentOf<Kind extends DocumentName> = Exclude<ValueOfKind<Kind>, 'deleted'>

interface Entry {
  readonly path: Path
  readonly content: { readonly kind: string; readonly value?: Json }
}

/** Returns undefined if the entry is absent, is a deletion, or lies at the path of another kind. */
export function documentIn<Kind extends DocumentName>(
  kind: Kind,
  entry: Entry | undefined,
): DocumentOf<Kind> | undefined {
  return entry && documentAt(kind, entry.path, entry.content.value)
}

export function documentsIn<Kind extends DocumentName>(
  kind: Kind,
  entries: readonly Entry[],
): DocumentOf<Kind>[] {
  return entries
    .map((entry) => documentIn(kind, entry))
    .filter((document) => document !== undefined)
}

/** Returns undefined if the op deletes, or writes something of another kind. */
export function documentPutBy<Kind extends DocumentName>(
  kind: Kind,
  op: Op,
): DocumentOf<Kind> | undefined {
  return 'value' in op ? documentAt(kind, op.path, op.value) : undefined
}

function documentAt<Kind extends DocumentName>(
  kind: Kind,
  path: Path,
  value: Json | undefined,
): DocumentOf<Kind> | undefined {
  return value !== undefined && locateDocument(path)?.kind === kind
    ? asDocument(kind, value)
    : undefined
}

/** For a caller that already knows the kind, from the path or from a check of the form. */
export function asDocument<Kind extends DocumentName>(_kind: Kind, value: Json): DocumentOf<Kind> {
  return value as DocumentOf<Kind>
}
