import type { Command } from 'commander'
import {
  defaultsOf,
  limits,
  validateAgainst,
  workOfEntry,
  validateFile,
  withDefaults,
  type SchemaReport,
  type StoredFile,
  type SchemaDocument,
} from '../../core/approval/index.js'
import { failure } from '../../base/failures.js'
import { atOnce } from '../../base/steps.js'
import { counted } from '../../base/wording.js'
import type { OpenSession } from '../command-module.js'
import { readSchemaFile } from '../../domain/formats/index.js'
import { gather } from '../shared-options.js'
import { escapeLine } from '../terminal-text.js'
import { readGiven } from './schema-given.js'
import { remarkOnSchema } from './schema-remarks.js'
import { findStored, type CheckedValue } from './schema-subjects.js'

interface Options {
  readonly value?: readonly string[]
  readonly offline?: true
}

interface Finding {
  readonly from: string
  /** The location inside the value. Empty for the whole value. */
  readonly place: string
  readonly why: string
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument('<file>', 'a schema document, or a plain JSON Schema (docs/guides/schemas.md)')
    .option('--value <file>', 'also check the value in this file; repeatable', gather)
    .option('--offline', 'check only the format and the --value files, without a cluster')
    .action(async (file: string, options: Options) => {
      const session = open()
      const { output } = session
      const read = await readSchemaFile(session.resolve(file), file)
      const { document, unchecked } = read
      remarkOnSchema(session, read)
      const isOffline = options.offline === true || document.paths.length === 0
      output.progress('reading the values under its paths ...')
      const stored = await findStored(session, isOffline ? { ...document, paths: [] } : document)
      const { sealed } = stored
      for (const text of stored.warnings) output.warn(escapeLine(`${file} ${text}`))
      const given: Checked[] = []
      for (const from of options.value ?? []) {
        const { value, other } = await readGiven(session.resolve(from), document, stored)
        const own = checkValue(document, { from, value })
        given.push(own)
        if (other === undefined) continue
        const passes = checkValue(document, { from, value: other.value }).faults.length === 0
        if (passes === (own.faults.length === 0)) continue
        output.warn(
          `${escapeLine(from)} would ${passes ? 'pass' : 'fail'} with \`${other.command}\`, which gives a word such as 2.0 another type. Write it as 2 or as "2.0", and both agree.`,
        )
      }
      const ofStored = stored.values.map((each) => checkValue(document, each))
      const checked = [
        ...given,
        ...ofStored,
        ...stored.files.map((each) => checkFile(document, each)),
      ]
      const findings = checked.flatMap(({ faults }) => faults)
      const deprecated = checked.flatMap((each) => each.deprecated)
      const result = {
        file,
        paths: document.paths,
        values: checked.length,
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
          `${failing} of ${checked.length} values would fail ${file}.`,
          'Correct the values first, or change the schema to allow them.',
          { findings },
        )
      }
      output.result({ ...result, findings }, () => [
        `schema ${escapeLine(file)}: valid format; ${passing(checked.length)}`,
        sealed !== 0 && `${counted(sealed, 'sealed value')} cannot be checked`,
        unchecked.length > 0 &&
          `not checked: ${counted(unchecked.length, 'keyword')} of the schema`,
        isOffline && 'not checked: the values in the cluster',
      ])
      for (const line of lines(deprecated)) output.warn(line)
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
    ? 'no value was checked'
    : count === 1
      ? 'the one value passes'
      : `all ${count} values pass`

interface Checked {
  readonly steps: number
  readonly faults: readonly Finding[]
  readonly deprecated: readonly Finding[]
}

function checkValue({ schema }: SchemaDocument, { from, value }: CheckedValue): Checked {
  const work = workOfEntry()
  const merged = withDefaults(value, defaultsOf(schema), work)
  return summarize(
    from,
    validateAgainst(schema, merged, work, { faultsMax, hasSecrets: true }),
    work,
  )
}

function checkFile({ schema }: SchemaDocument, file: StoredFile): Checked {
  const work = workOfEntry()
  const report = atOnce(validateFile(schema, file, work))
  return summarize(
    file.at,
    { faults: report?.faults ?? [], deprecated: report?.deprecated() ?? [] },
    work,
  )
}

function summarize(
  from: string,
  { faults, deprecated }: SchemaReport,
  work: { readonly left: number },
): Checked {
  const most = limits.schemaStepsMax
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
