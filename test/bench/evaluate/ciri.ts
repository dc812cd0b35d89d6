/**
 * Evaluates the settings check on Ciri (ICSE'25): files of eight parameters, half of them with one fault. Scoring
 * follows its authors. A file counts as found if any parameter is flagged, and a parameter if it is named. Both sides
 * of a broken relation count. The only known-good files are the examples that the published models were shown.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { readConfiguration } from '../../../src/domain/formats/settings/configuration-file.js'
import { checkSettings, type RiskSetting } from '../../../src/domain/risk/index.js'
import type { Section } from './section.js'

interface Truth {
  readonly kind: string
  readonly names: readonly string[]
}

/** True positives, false negatives and false positives. */
interface Count {
  found: number
  missed: number
  wrong: number
}

interface Figures {
  readonly system: string
  readonly files: Count
  readonly parameters: Count
  readonly millisAFile: number
}

export async function evaluateCiri(folder: string): Promise<Section> {
  const byKind = new Map<string, Count>()
  const systems = readdirSync(path.join(folder, 'synthesize_config')).sort()
  const results = systems.map((system) => evaluateSystem(folder, system, byKind))
  const pooled = {
    system: 'pooled',
    files: sum(results.map(({ files }) => files)),
    parameters: sum(results.map(({ parameters }) => parameters)),
    millisAFile: mean(results.map(({ millisAFile }) => millisAFile)),
  }
  const means = {
    file: mean(results.map(({ files }) => f1(files))),
    parameter: mean(results.map(({ parameters }) => f1(parameters))),
  }
  const rows = [...results, pooled]
  const kinds = [...byKind].sort(([a], [b]) => (a < b ? -1 : 1))
  return {
    title: 'Ciri: which parameter of a configuration file is wrong',
    protocol: [
      'Learned from the shots that the published models were given, without the parameters named there as wrong.',
      'Judged: every file of synthesize_config; findings of severity medium and high count.',
      'Published mean over ten systems, best model (Claude 3 Sonnet): file .79, parameter .65.',
    ],
    tables: [
      {
        caption: 'F1 by system; false alarms are valid files with a finding',
        columns: ['system', 'file F1', 'parameter F1', 'false alarms', 'ms a file'],
        rows: [
          ...rows.map(
            (row) =>
              [
                row.system,
                f1(row.files),
                f1(row.parameters),
                `${row.files.wrong} of ${row.files.found + row.files.missed}`,
                row.millisAFile,
              ] as const,
          ),
          ['mean', means.file, means.parameter, null, null],
        ],
        digits: 3,
      },
      {
        caption: 'recall of parameters by kind of fault',
        columns: ['kind', 'recall', 'found'],
        rows: kinds.map(([kind, { found, missed }]) => [
          kind,
          found / (found + missed),
          `${found} of ${found + missed}`,
        ]),
        digits: 2,
      },
    ],
    json: {
      mean: means,
      systems: Object.fromEntries(
        rows.map(({ system, files, parameters, millisAFile }) => [
          system,
          {
            fileF1: f1(files),
            parameterF1: f1(parameters),
            files: { ...files },
            parameters: { ...parameters },
            millisAFile,
          },
        ]),
      ),
      recall: Object.fromEntries(
        kinds.map(([kind, { found, missed }]) => [kind, found / (found + missed)]),
      ),
    },
  }
}

function evaluateSystem(folder: string, system: string, byKind: Map<string, Count>): Figures {
  const good = readShots(path.join(folder, 'shot_pool', system))
  const truths = readTruth(path.join(folder, 'ground_truth', `${system}.tsv`))
  const files: Count = { found: 0, missed: 0, wrong: 0 }
  const parameters: Count = { found: 0, missed: 0, wrong: 0 }
  const begin = performance.now()
  for (const [at, truth] of truths.entries()) {
    const named = (folderName: string): ReadonlySet<string> =>
      flagged(path.join(folder, 'synthesize_config', system, folderName, String(at + 1)), good)
    const alarms = named('correct')
    if (alarms.size > 0) files.wrong++
    const answers = named('erroneous')
    if (answers.size > 0) files.found++
    else files.missed++
    const found = truth.names.filter((name) => answers.has(name)).length
    const one = { found, missed: truth.names.length - found, wrong: answers.size - found }
    add(parameters, one)
    parameters.wrong += alarms.size
    const kind = byKind.get(truth.kind) ?? { found: 0, missed: 0, wrong: 0 }
    byKind.set(truth.kind, kind)
    add(kind, one)
  }
  const millisAFile = (performance.now() - begin) / (2 * truths.length)
  return { system, files, parameters, millisAFile }
}

function flagged(file: string, good: readonly (readonly RiskSetting[])[]): ReadonlySet<string> {
  const { settings } = readConfiguration(file, readFileSync(file, 'utf8'))
  const findings = checkSettings(settings, good).filter(({ severity }) => severity !== 'low')
  return new Set(findings.flatMap(({ path: name }) => name ?? []))
}

/** Reads the example prompts ("shots"). Each has a file, a question, and an answer that names the wrong parameters. */
function readShots(folder: string): readonly (readonly RiskSetting[])[] {
  return ['ValidConfig', 'Misconfig']
    .map((kind) => path.join(folder, kind))
    .filter((kind) => existsSync(kind))
    .flatMap((kind) => readdirSync(kind).map((name) => path.join(kind, name)))
    .map((file) => {
      const [configuration = '', question = ''] = readFileSync(file, 'utf8').split('\nQuestion:')
      const answer = question.slice(question.indexOf('\nAnswer:'))
      const wrong = /"errParameter": \[(.*)\]/.exec(answer)?.[1] ?? ''
      const { settings } = readConfiguration(file, configuration)
      return settings.filter(({ name }) => !wrong.includes(`"${name}"`))
    })
}

function readTruth(file: string): readonly Truth[] {
  return readFileSync(file, 'utf8')
    .split('\n')
    .filter((line) => line.trim() !== '')
    .map((line) => {
      const [group = '', kind = '', first = '', , second = ''] = line.split('\t')
      const names = kind === 'Value Relationship' ? [first, second] : [first]
      return { kind: `${group}: ${kind}`, names }
    })
}

function add(total: Count, { found, missed, wrong }: Count): void {
  total.found += found
  total.missed += missed
  total.wrong += wrong
}

function sum(counts: readonly Count[]): Count {
  const total: Count = { found: 0, missed: 0, wrong: 0 }
  for (const count of counts) add(total, count)
  return total
}

const f1 = ({ found, missed, wrong }: Count): number => (2 * found) / (2 * found + missed + wrong)

const mean = (values: readonly number[]): number =>
  values.reduce((total, value) => total + value, 0) / values.length
