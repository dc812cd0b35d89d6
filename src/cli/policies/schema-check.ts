import type { Command } from 'commander'
import {
  globMatches,
  validateAgainst,
  schemaDocument,
  schemaFaultsOf,
  type Glob,
  type SchemaDocument,
} from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import type { Json } from '../../signing/index.js'
import type { EntryView } from '../../state-machine/index.js'
import type { OpenSession } from '../command-module.js'
import { readDocument } from '../../formats/index.js'
import type { Session } from '../session.js'
import { gather } from '../shared-options.js'
import { escapeLine } from '../terminal-text.js'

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
    .argument('<file>', 'a schema document in YAML or JSON (docs/policies.md#schemas)')
    .option('--value <file>', 'also check the value in this file; repeatable', gather)
    .option('--offline', 'check only the format and the --value files, without a cluster')
    .action(async (file: string, options: Options) => {
      const session = open()
      const { output } = session
      const document = await readSchema(session.resolve(file), file)
      const values: CheckedValue[] = []
      for (const name of options.value ?? []) {
        values.push({ from: name, value: await readDocument(session.resolve(name)) })
      }
      output.progress('reading the values under its paths ...')
      const stored = options.offline === true ? [] : await entriesUnder(session, document.paths)
      const sealed = stored.filter(({ content }) => content.kind === 'sealed').length
      for (const { path, content } of stored) {
        if (content.kind !== 'sealed') values.push({ from: path, value: content.value })
      }
      const checked = values.map((each) => checkValue(document, each))
      const findings = checked.flatMap(({ faults }) => faults)
      const deprecated = checked.flatMap((each) => each.deprecated)
      const result = { file, paths: document.paths, values: values.length, sealed, deprecated }
      const lines = (found: readonly Finding[]): string[] =>
        found.map(({ from, place, why }) =>
          escapeLine(`${from}: ${place === '' ? 'the value' : place} ${why}`),
        )
      if (findings.length > 0) {
        output.note(...lines(findings))
        const failing = new Set(findings.map(({ from }) => from)).size
        throw new CountersignError(
          'SCHEMA_INVALID',
          `${failing} of ${values.length} values would fail ${file}.`,
          {
            details: {
              findings,
              next: 'Correct the values first, or change the schema to allow them.',
            },
          },
        )
      }
      output.result({ ...result, findings }, () => [
        `schema ${escapeLine(file)}: valid format; ${passing(values.length)}`,
        ...(sealed === 0
          ? []
          : [`${sealed} sealed ${sealed === 1 ? 'value' : 'values'} cannot be checked`]),
      ])
      for (const line of lines(deprecated)) output.warn(line)
    })
}

const passing = (count: number): string =>
  count === 0
    ? 'no values to check'
    : count === 1
      ? 'the one value passes'
      : `all ${count} values pass`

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
  // A wide glob also matches system documents, to which schemas do not apply.
  return [...found.values()].filter(({ path }) => !path.startsWith('/sys/'))
}

/** Returns the longest path prefix without a wildcard. */
function folderOf(glob: Glob): string {
  const star = glob.indexOf('*')
  return star < 0 ? glob : glob.slice(0, glob.lastIndexOf('/', star)) || '/'
}

function checkValue({ schema }: SchemaDocument, { from, value }: CheckedValue) {
  const { faults, deprecated } = validateAgainst(schema, value, { left: stepsMax }, { faultsMax })
  if (faults.length === 0 && deprecated.length === 0) return { faults: [], deprecated: [] }
  return {
    faults: faults.map(({ place, why }): Finding => ({ from, place, why })),
    deprecated: deprecated.map(({ place, replacedBy }): Finding => ({
      from,
      place,
      why: `is deprecated${replacedBy === undefined ? '' : `: use ${replacedBy}`}`,
    })),
  }
}

/** The limit can be high, because a local check blocks no other work. */
const stepsMax = 100_000_000
const faultsMax = 100

/** Reads a hand-written schema document from the path `at`. `file` names it in messages. */
async function readSchema(at: string, file: string): Promise<SchemaDocument> {
  const document = await readDocument(at)
  const first = schemaDocument(document, '')
  if (first === null) return document as unknown as SchemaDocument
  const all = schemaFaultsOf(
    (document as { readonly schema?: Json } | null)?.schema ?? true,
    'schema',
  )
  const faults = (all.length === 0 ? [first] : all).map(({ message }) => message)
  throw new CountersignError('BODY_INVALID', `${file}: ${faults.join('; ')}`, {
    details: {
      findings: faults,
      next: 'Correct the file. docs/policies.md#schemas lists the supported keywords.',
    },
  })
}
