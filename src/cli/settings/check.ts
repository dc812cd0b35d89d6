import type { Command } from 'commander'
import { CountersignError } from '../../base/errors.js'
import { counted, firstFew } from '../../base/wording.js'
import { checkSettings, type Finding, type Severity } from '../../domain/risk/index.js'
import {
  readConfiguration,
  readKnownGood,
  readTextFile,
  type ConfigurationFile,
  type KnownGood,
} from '../../domain/formats/index.js'
import type { OpenSession } from '../command-module.js'
import { escapeLine, type Style } from '../terminal-text.js'
import { badInput } from '../../base/failures.js'
import { coverageLines, coverageOf } from './check-coverage.js'

interface Options {
  readonly valid?: string
  readonly system?: string
}

/** A finding and its lines in the file. A key that is set twice has two lines. */
interface LocatedFinding extends Finding {
  readonly lines: readonly number[]
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument(
      '<file>',
      'a configuration file: properties, INI, TOML, YAML, JSON, Hadoop XML, "name value"',
    )
    .option('--valid <dir>', 'a folder with known-good files of the same system')
    .option('--system <name>', 'the name of the system; only a label in the output')
    .addHelpText('after', remarks)
    .action(async (name: string, options: Options) => {
      const { output, resolve } = open()
      const checkedFile = resolve(name)
      const file = readConfiguration(checkedFile, await readTextFile(checkedFile))
      if (file.settings.length === 0) {
        const [odd] = file.odd
        throw badInput(
          `${name} contains no settings that this command can read.${odd === undefined ? '' : ` Line ${odd.line}: ${odd.why}.`}`,
          'See docs/reference/risk.md for the supported formats.',
        )
      }
      const known =
        options.valid === undefined
          ? { files: [], odd: [] }
          : await readKnownGood(resolve(options.valid), checkedFile)
      if (known.odd.length > 0) {
        output.warn(`skipped lines that are not settings in ${firstFew(known.odd, 3, escapeLine)}`)
      }
      const found = checkSettings(file.settings, known.files)
      const findings = locateFindings(file, [...found, ...excusedFindings(file, known, found)])
      const doubtful = findings.filter(({ severity }) => severity !== 'low')
      const coverage = coverageOf(file, known)
      const covered = coverageLines(coverage, known.files.length)
      const result = {
        file: name,
        system: options.system ?? null,
        settings: file.settings.length,
        knownGood: known.files.length,
        compared: coverage.same.length + coverage.differing.length,
        findings,
      }
      const title = `${escapeLine(name)}${options.system === undefined ? '' : ` (${escapeLine(options.system)})`}`
      if (doubtful.length === 0) {
        const outcome = findings.length === 0 ? 'nothing found' : 'notes only'
        output.result(result, () => [
          coverage.unread.length > 0
            ? `${output.style.yellow('partly read')}  ${title}: ${outcome} in the part that was read`
            : `${outcome}  ${title}: ${counted(result.settings, 'setting')}`,
          ...findings.flatMap((finding) => linesOf(finding, output.style)),
          ...covered,
        ])
        return
      }
      output.note(
        findings.flatMap((finding) => linesOf(finding, output.remarkStyle)),
        covered,
      )
      throw new CountersignError('VALUES_DOUBTFUL', `${title}: ${doubtText(file, doubtful)}.`, {
        details: result,
      })
    })
}

const remarks = `
Learns the usual values of each key from the files in --valid. Also applies general rules for ports, addresses,
replicas and file modes. Works offline. It names the lines that it does not read, such as blocks in braces.
Only the program itself can tell whether it starts with a file.

Exit codes: 0 nothing found in what was read, 1 some values look wrong, 2 invalid command line or file.`

/** Findings of the general rules that a known-good file overrules. They are shown, because that file may be wrong. */
function excusedFindings(
  file: ConfigurationFile,
  known: KnownGood,
  findings: readonly Finding[],
): readonly Finding[] {
  const good = known.files.flat()
  const found = new Set(findings.map(({ path: key }) => key))
  const wasAccepted = (key: string) =>
    file.settings
      .filter(({ name }) => name === key)
      .every(({ text }) => good.some((other) => other.name === key && other.text === text))
  return checkSettings(file.settings, []).flatMap((finding) => {
    const { path: key, severity } = finding
    if (key === undefined || severity === 'low' || found.has(key) || wasAccepted(key)) return []
    const advice =
      'Accepted, because a known-good file has a similar value for this key. Check that file too.'
    return [{ ...finding, severity: 'low', advice }]
  })
}

function doubtText({ settings, odd }: ConfigurationFile, doubtful: readonly Finding[]): string {
  const keys = new Set(doubtful.flatMap(({ path: key }) => key ?? [])).size
  const lines = new Set(odd.map(({ line }) => line)).size
  return [
    ...(keys > 0 ? [`${keys} of ${settings.length} settings look wrong`] : []),
    ...(lines > 0 ? [`${counted(lines, 'line')} could not be read`] : []),
  ].join(', and ')
}

function locateFindings(
  file: ConfigurationFile,
  findings: readonly Finding[],
): readonly LocatedFinding[] {
  const odd = file.odd.map(({ line, why }): LocatedFinding => ({
    ruleId: 'values.syntax',
    severity: 'medium',
    message: why,
    advice:
      "Correct the line. If the program allows it, use the program's own validator for this file.",
    lines: [line],
  }))
  const places = findings.map((finding) => {
    const named = file.settings.filter(({ name }) => name === finding.path)
    // A key can occur several times in one file. Prefer the occurrences whose value the message names.
    const meant = named.filter(({ text }) => text !== '' && finding.message.startsWith(`${text} `))
    return { ...finding, lines: (meant.length > 0 ? meant : named).map(({ line }) => line) }
  })
  return [...odd, ...places].sort((a, b) => (a.lines[0] ?? 0) - (b.lines[0] ?? 0))
}

function linesOf(
  { lines, path: key, severity, message, advice }: LocatedFinding,
  style: Style,
): string[] {
  const at = `line ${lines.join(', ')}`
  const colour = colours[severity]
  return [
    `${style.dim(at)}  ${key === undefined ? '' : `${style.bold(escapeLine(key))}: `}${style[colour](escapeLine(message))}`,
    `    ${escapeLine(advice)}`,
  ]
}

const colours: Readonly<Record<Severity, 'red' | 'yellow' | 'dim'>> = {
  high: 'red',
  medium: 'yellow',
  low: 'dim',
}
