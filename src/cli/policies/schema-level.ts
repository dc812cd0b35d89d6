/** A cluster below feature level 12 refuses a schema with any keyword but the basic ones. */
import {
  defaultsKeyword,
  defaultsOf,
  featureLevelPath,
  features,
  findSchemaFaults,
  type SchemaDocument,
  type ValueSchema,
} from '../../core/approval/index.js'
import { failure } from '../../base/failures.js'
import { readLevel } from '../../client/api/index.js'
import type { Session } from '../session.js'

const needed = features.schemaPatterns

/** Returns the feature level of the cluster. */
export async function requireLevel(
  session: Session,
  { schema }: SchemaDocument,
  file: string,
): Promise<number> {
  const level = await readLevel(await session.client())
  if (level >= needed || isBasic(schema)) return level
  throw failure(
    'FEATURE_LEVEL',
    `${file} needs feature level ${needed}, and the cluster is at level ${level}.`,
    `Upgrade all nodes, then raise the level: countersign propose --set ${featureLevelPath}=${needed}`,
    { needed, level },
  )
}

/** Leaves out the defaults of a chart if only they would have the schema refused. */
export async function fitToCluster(
  session: Session,
  document: SchemaDocument,
): Promise<SchemaDocument> {
  const { paths, schema } = document
  if (defaultsOf(schema) === undefined || !isBasic(schema)) return document
  if ((await readLevel(await session.client())) >= needed) return document
  session.output.warn(
    `The defaults of the chart are left out: nodes use them only from feature level ${features.fileSchemas} on.`,
  )
  return { paths, schema: withoutDefaults(schema) }
}

const isBasic = (schema: ValueSchema): boolean =>
  findSchemaFaults(withoutDefaults(schema), 'schema', needed - 1).length === 0

const withoutDefaults = (schema: ValueSchema): ValueSchema =>
  typeof schema === 'boolean'
    ? schema
    : Object.fromEntries(Object.entries(schema).filter(([keyword]) => keyword !== defaultsKeyword))
