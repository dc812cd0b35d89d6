import path from 'node:path'
import type { Command } from 'commander'
import {
  featureLevelPath,
  features,
  globMatches,
  isLayoutPath,
  limits,
  validateAgainst,
  findSchemaFaults,
  workOfEntry,
  type Glob,
  type SchemaDocument,
} from '../../approval/index.js'
import { failure } from '../../base/failures.js'
import { counted } from '../../base/wording.js'
import type { Json } from '../../signing/index.js'
import type { EntryView } from '../../queries/index.js'
import type { OpenSession } from '../command-module.js'
import { readDocument, readSchemaFile, readValues, valueAt } from '../../formats/index.js'
import type { Session } from '../session.js'
import { gather } from '../shared-options.js'
import { escapeLine } from '../terminal-text.js'
import { remarkOnSchema } from './schema-remarks.js'

interface Options {
  readonly value?: readonly string[]
  readonly offline?: true
}

/** A value and its origin: a path in the cluster, or a file. */
interface CheckedValue {
  readonly from: string
  readonly value: Json
}

interface Finding {
  readonly from: string
  /** The location inside the value. Empty for the whole value. */
  readonly place: string
  readonly why: string
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument('<file>', 'a schema document, or a plain JSON Schema (docs/schemas.md)')
    .option('--value <file>', 'also check the value in this file; repeatable', gather)
    .option('--offline', 'check only the format and the --value files, without a cluster')
    .action(async (file: string, options: Options) => {
      const session = open()
      const { output } = session
      const read = await readSchemaFile(session.resolve(file), file)
      const { document, unchecked } = read
      remarkOnSchema(session, read)
      const values: CheckedValue[] = []
      for (const name of options.value ?? []) {
        values.push({ from: name, value: await readValue(session.resolve(name)) })
      }
      const isOffline = options.offline === true || document.paths.length === 0
      if (!isOffline) await requireLevel(session, document, file)
      output.progress('reading the values under its paths ...')
      const stored = isOffline ? [] : await entriesUnder(session, document.paths)
      const sealed = stored.filter(({ content }) => content.kind === 'sealed').length
      for (const { path, content } of stored) {
        if (content.kind !== 'sealed') values.push({ from: path, value: content.value })
      }
      const checked = values.map((each) => checkValue(document, each))
      const findings = checked.flatMap(({ faults }) => faults)
      const deprecated = checked.flatMap((each) => each.deprecated)
      const result = {
        file,
        paths: document.paths,
        values: values.length,
        sealed,
        deprecated,
        unchecked,
      }
      const lines = (found: readonly Finding[]): string[] =>
        found.map(({ from, place, why }) =>
          escapeLine(`${from}: ${place === '' ? 'the value' : place} ${why}`),
        )
      if (findings.length > 0) {
        output.note(lines(findings))
        const failing = new Set(findings.map(({ from }) => from)).size
        throw failure(
          'SCHEMA_INVALID',
          `${failing} of ${values.length} values would fail ${file}.`,
          'Correct the values first, or change the schema to allow them.',
          { findings },
        )
      }
      output.result({ ...result, findings }, () => [
        `schema ${escapeLine(file)}: valid format; ${passing(values.length)}`,
        sealed !== 0 && `${counted(sealed, 'sealed value')} cannot be checked`,
      ])
      for (const line of lines(deprecated)) output.warn(line)
      const ofStored = checked.slice(options.value?.length ?? 0)
      // A node spends one more step on reading each value, and one on each glob.
      const steps = ofStored.reduce((sum, each) => sum + each.steps + 1 + document.paths.length, 0)
      if (steps > limits.schemaStepsMax) {
        output.warn(
          `checking these values takes ${steps} steps, and a change may take ${limits.schemaStepsMax}: ` +
            'propose several schemas with narrower paths, each by itself',
        )
      }
    })
}

const passing = (count: number): string =>
  count === 0
    ? 'no values to check'
    : count === 1
      ? 'the one value passes'
      : `all ${count} values pass`

/** Reads YAML and JSON as `propose --set-file` does. */
async function readValue(file: string): Promise<Json> {
  const isData = ['.json', '.yaml', '.yml'].includes(path.extname(file).toLowerCase())
  return isData ? valueAt('', await readValues(file)) : readDocument(file)
}

async function requireLevel(
  session: Session,
  { schema }: SchemaDocument,
  file: string,
): Promise<void> {
  const needed = features.schemaPatterns
  if (findSchemaFaults(schema, 'schema', needed - 1).length === 0) return
  const client = await session.client()
  const { content } = (await client.get(featureLevelPath)).value
  const level = content.kind === 'value' ? Number(content.value) : needed
  if (level >= needed) return
  throw failure(
    'FEATURE_LEVEL',
    `${file} needs feature level ${needed}, and the cluster is at level ${level}.`,
    `Upgrade all nodes, then raise the level: countersign propose --set ${featureLevelPath}=${needed}`,
    { needed, level },
  )
}

async function entriesUnder(
  session: Session,
  globs: readonly Glob[],
): Promise<readonly EntryView[]> {
  const client = await session.client()
  const found = new Map<string, EntryView>()
  for (const glob of globs) {
    const { value } = await client.list(folderOf(glob), { reader: 'tree' })
    for (const entry of value) if (globMatches(glob, entry.path)) found.set(entry.path, entry)
  }
  // A wide glob also matches system documents and layouts, to which schemas do not apply.
  return [...found.values()].filter(({ path }) => !path.startsWith('/sys/') && !isLayoutPath(path))
}

/** Returns the longest path prefix without a wildcard. */
function folderOf(glob: Glob): string {
  const star = glob.indexOf('*')
  return star < 0 ? glob : glob.slice(0, glob.lastIndexOf('/', star)) || '/'
}

function checkValue({ schema }: SchemaDocument, { from, value }: CheckedValue) {
  const most = limits.schemaStepsMax
  const work = workOfEntry()
  const { faults, deprecated } = validateAgainst(schema, value, work, { faultsMax })
  if (work.left < 0) {
    const why = `takes more than ${most} steps to check: split it, or simplify the schema`
    return { steps: most, faults: [{ from, place: '', why }], deprecated: [] }
  }
  return {
    steps: most - work.left,
    faults: faults.map(({ place, why }): Finding => ({ from, place, why })),
    deprecated: deprecated.map(({ place, replacedBy }): Finding => ({
      from,
      place,
      why: `is deprecated${replacedBy === undefined ? '' : `: use ${replacedBy}`}`,
    })),
  }
}

const faultsMax = 100
