/** A schema for the values under some paths, at `/sys/schemas/<name>` (docs/guides/schemas.md). */
import { features } from '../bodies/features.js'
import { schemaDocumentAt } from '../schemas/check-schema.js'
import type { SchemaDocument } from './types.js'
import { followsAny, neverWeakens, type DocumentKind } from './document-kind.js'

export const schemaRow: DocumentKind<SchemaDocument | 'deleted'> = {
  path: '/sys/schemas/',
  change: 'schema',
  level: features.schemas,
  check: schemaDocumentAt,
  mayDelete: true,
  mayFollow: followsAny,
  weakens: neverWeakens,
}
