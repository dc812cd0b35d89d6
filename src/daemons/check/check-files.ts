/** Renders a service's files as a change would leave them, in a private folder, and runs the check's command there. */
import path from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { badInput, ignoring } from '../../base/failures.js'
import { counted } from '../../base/wording.js'
import type { OpenedRevision } from '../../client/api/index.js'
import type { ReportedFinding } from '../../domain/checks/index.js'
import { triedChoicesMax } from '../../domain/risk/index.js'
import { readingOf, type CheckPlan } from '../file-agent/index.js'
import { findNamedForeignFiles, withheldText } from '../file-marks.js'
import { realPathOf } from '../host-files.js'
import { hasMadeUpWord } from '../made-up/index.js'
import {
  isRead,
  laterAdvice,
  tryVariants,
  type VariantSubject,
  type TriedWrites,
  type RunnerValues,
  type Variant,
} from '../runner/index.js'
import { cleanLines, plainText, shortened } from '../output-text.js'
import { inFolder, namesOutsideFile, quotesKey, variablesFor } from '../sandbox/index.js'
import { chooseResults, publishResult } from './findings.js'
import { findWithheldFiles, isWithheld } from './foreign-files.js'
import { noChange, type CheckLaunch, type Launcher } from './launcher.js'
import { readSarif } from './read-sarif.js'
import { readsChange } from './reads-change.js'
import { render, renderAfter, type Rendered } from './render.js'

export interface CheckedFilesOutcome {
  readonly passed: boolean
  /** Safe to publish, and not yet cut to the length of a result. */
  readonly text: string
  /** The output of a command that failed. */
  readonly output: readonly string[]
  /** True if `output` may quote sealed values or a local file. `text` then has none of it. */
  readonly isConfidential: boolean
  /** The first findings of a command that printed SARIF. Safe to publish. */
  readonly findings?: readonly ReportedFinding[]
  readonly findingsTotal?: number
}

interface CheckContext {
  readonly plan: CheckPlan
  /** The runner's own environment, of which the command gets only a few variables. */
  readonly variables: Readonly<NodeJS.ProcessEnv>
  /** The content of the runner's key file, or '' if an ssh-agent holds the key. */
  readonly keyText: string
  readonly launcher: Launcher
  readonly signal: AbortSignal
}

/** Throws if the runner itself is in trouble, which says nothing about the change. */
export async function checkFiles(
  context: CheckContext,
  subject: VariantSubject,
): Promise<CheckedFilesOutcome> {
  const { plan } = context
  const reading = readingOf(plan)
  const unused = `The files of ${plan.service} use none of its paths.`
  const tried = await tryVariants(subject, reading, async (variant): Promise<Checked> => {
    const checking = checkValues(context, subject, variant)
    // What cannot be told about a later time is only a warning.
    const its = await (variant.when ? checking.catch(ignoring('INPUT_INVALID')) : checking)
    if (its === undefined) return { ...withoutOutput(false, ''), outcome: 'inconclusive' }
    return { ...its, outcome: its.passed ? 'pass' : 'fail' }
  })
  if (tried.kind === 'too-many-choices') {
    const text = `Its alternatives have more than ${triedChoicesMax} combinations of values. Split it into several standing approvals.`
    return withoutOutput(false, text)
  }
  if (tried.kind === 'writes') {
    const { rollback } = tried
    const own = outcomeOf(tried.own)
    if (rollback?.passed === false) return aboutOtherValues('After its rollback plan', rollback)
    if (rollback !== undefined) return { ...own, text: `${own.text} So did its rollback plan.` }
    const isUsed = subject.opened.body.ops.some((op) => isRead(reading, op.path))
    return isUsed || !own.passed ? own : { ...own, text: `${own.text} ${unused}` }
  }
  const outcomes = tried.choices.map((one) =>
    aboutOtherValues(`With ${plainText(one.name)}`, outcomeOf(one)),
  )
  if (outcomes.length === 0) return withoutOutput(true, unused)
  const failed = outcomes.find(({ passed }) => !passed)
  if (failed !== undefined) return failed
  const warned = outcomes.find(({ findingsTotal }) => findingsTotal !== undefined)
  const text = `${path.basename(plan.check.program)} passed with ${counted(outcomes.length, 'alternative')}.`
  return warned ? { ...warned, text: `${text} ${warned.text}` } : withoutOutput(true, text)
}

type Checked = CheckedFilesOutcome & { readonly outcome: 'pass' | 'fail' | 'inconclusive' }

function withoutOutput(passed: boolean, text: string): CheckedFilesOutcome {
  return { passed, text, output: [], isConfidential: false }
}

function outcomeOf({ now, fault }: TriedWrites<Checked>): CheckedFilesOutcome {
  if (fault === undefined) return now
  const { when, result, isBlamed } = fault
  if (isBlamed) return aboutOtherValues(`It fails ${when}. ${laterAdvice} The result`, result)
  const message = `The check ${result.outcome === 'fail' ? 'fails' : 'cannot tell what happens'} ${when}.`
  const { findings = [], findingsTotal = 0 } = now
  return {
    ...now,
    findings: [{ level: 'warning', message }, ...findings],
    findingsTotal: findingsTotal + 1,
  }
}

/** Findings about other values than the diff shows get no place in it. */
function aboutOtherValues(lead: string, outcome: CheckedFilesOutcome): CheckedFilesOutcome {
  const findings = (outcome.findings ?? []).map(({ level, path: at, message }) => ({
    level,
    message: at === undefined ? message : `${at} ${message}`,
  }))
  return { ...outcome, findings, text: `${lead}: ${outcome.text}` }
}

async function checkValues(
  context: CheckContext,
  { opened: change, active }: VariantSubject,
  { values, before }: Variant,
): Promise<CheckedFilesOutcome> {
  const { plan, launcher } = context
  const rendered = await renderAfter(plan, values, before)
  if (typeof rendered === 'string')
    return withoutOutput(false, `The files cannot be rendered: ${rendered}`)
  const unseen = [...rendered.replaced.keys()].filter(
    (at) => !isDeepStrictEqual(before.get(at), values.get(at)),
  )
  const whole = unseen.find((at) => rendered.opaque.includes(at))
  if (whole !== undefined) throw cannotTell(`${whole} is sealed whole.`)
  const approved = await render(plan, active)
  const launch = await launcher.launchFor(typeof approved === 'string' ? [] : approved.contents)
  const { changeId, revision } = change.body
  const named = { CHECK_CHANGE: changeId, CHECK_REVISION: String(revision) }
  const outcome = await checkRendered(context, { launch, change, named, rendered, values })
  if (outcome.passed) return { ...outcome, text: outcome.text + standInNote(rendered, unseen) }

  // The comparison gets the same stand-ins, or a new secret would look like the author's mistake.
  const usual = await render(plan, new Map([...active, ...rendered.replaced]))
  const compared =
    typeof usual === 'string' ||
    usual.empty.length > 0 ||
    (await readsChange(plan.check, context.variables))
      ? undefined
      : await checkRendered(context, {
          launch,
          change,
          named: noChange,
          rendered: usual,
          values: active,
        }).catch(() => undefined)
  if (compared?.passed === true) return outcome
  const complaint = complaintOf(outcome)
  const isAlike =
    compared !== undefined && withoutNumbers(complaintOf(compared)) === withoutNumbers(complaint)
  const [sealed] = rendered.replaced.keys()
  if (sealed !== undefined && (isAlike || hasMadeUpWord(complaint))) {
    throw cannotTell(
      `the cause may be the stand-in for a sealed value, such as ${sealed}.${compared ? ' The active values fail too.' : ''} ${shortened(outcome.text, quotedBytesMax)}`,
    )
  }
  return compared === undefined
    ? outcome
    : { ...outcome, text: `${outcome.text} (The active values fail too.)` }
}

const quotedBytesMax = 600

/** A fail would blame the author, and a pass would let an unchecked change through, so neither is signed. */
function cannotTell(why: string): Error {
  return badInput(
    `Cannot tell: ${why}`,
    'To check with the real secrets, add the identity file of the service to the plan: identity: <file>. To decide by hand, use `countersign report-check`.',
  )
}

/** Line numbers, times and process ids differ between two runs that fail for one reason. */
const withoutNumbers = (text: string): string => text.replace(/\d+/g, '')

function complaintOf({ output, findings = [] }: CheckedFilesOutcome): string {
  return [...output, ...findings.map(({ message }) => message).sort()].join('\n')
}

function standInNote({ replaced }: Rendered, unseen: readonly string[]): string {
  if (replaced.size === 0) return ''
  const note = ` Stand-ins: ${counted(replaced.size, 'secret')}.`
  return unseen.length === 0 ? note : `${note} Sealed, and so not checked: ${unseen.join(', ')}.`
}

interface Attempt {
  readonly launch: CheckLaunch
  readonly change: OpenedRevision
  /** The variables that name the change to the command. */
  readonly named: Readonly<Record<string, string>>
  readonly rendered: Rendered
  readonly values: RunnerValues
}

async function checkRendered(
  { plan, variables, keyText, signal }: CheckContext,
  { launch, change, named, rendered, values }: Attempt,
): Promise<CheckedFilesOutcome> {
  const { program, parameters } = plan.check
  const texts = rendered.contents.map((content) => Buffer.from(content).toString())
  const lacking = findNamedForeignFiles(plan.service, texts).filter((file) =>
    isWithheld(plan, file),
  )
  const ran = await inFolder(
    plan.check,
    rendered.contents,
    async (folder) => {
      const given = { ...variablesFor(variables, folder), ...named }
      const withheld = [...new Set([...findWithheldFiles(plan), ...lacking.map(realPathOf)])]
      const run = await launch({ folder, variables: given, withheld, signal })
      const results = readSarif(run.stdout ?? '', folder)
      const total = run.ending === 'trouble' ? 0 : (results?.length ?? 0)
      const chosen = rendered.hasSecrets
        ? []
        : chooseResults(results ?? [], plan, values, change.body)
      const quoted = chosen.flatMap(({ file, message, rule }) => [file, message, rule])
      const plain = plainText(total > 0 ? quoted.join('\n') : run.output)
      return {
        ...run,
        chosen,
        total,
        isUnreadable: results === undefined && /^\s*\{[^]*"runs"/.test(run.stdout ?? ''),
        output: run.output.replaceAll(folder + path.sep, ''),
        hasKey: quotesKey(plain, [keyText, plan.identities ?? '']),
        // Only findings and the output of a fail are signed.
        hasFile:
          (total > 0 || run.ending === 'failed') &&
          (await namesOutsideFile(plain, folder, [program, ...parameters])),
      }
    },
    (file) => {
      const isLeftOut = isWithheld(plan, file)
      if (isLeftOut) lacking.push(file)
      return isLeftOut
    },
  )
  const caveat = lacking.length === 0 ? '' : `${withheldText} `
  const { ending, how, output, hasKey, hasFile, chosen, total, isUnreadable } = ran
  const said = `${caveat}${path.basename(program)} ${how}${isUnreadable ? ', and its output is not SARIF 2.1.0 of at most 8 MiB' : ''}`
  const isConfidential = rendered.hasSecrets || hasKey || hasFile
  const passed = ending === 'passed'
  if (passed && total === 0) return { passed, text: `${said}.`, output: [], isConfidential }
  if (total > 0 && !isConfidential) {
    const findings = chosen.map((result) => publishResult(result, values))
    return { passed, text: `${said}.`, output: [], isConfidential, findings, findingsTotal: total }
  }
  const lines = cleanLines(output, values)
  // Masking cannot make such output safe: a program may quote a secret in pieces, or encoded.
  const why = rendered.hasSecrets
    ? 'the files hold sealed values'
    : "it may quote a file of the runner's machine"
  const quote = isConfidential
    ? `. Its output is withheld, because ${why}.`
    : lines.length === 0
      ? '.'
      : `: ${lines.map((line) => line.trim()).join(' | ')}`
  if (ending === 'trouble') throw badInput(said + quote, 'See check.run in the plan.')
  return { passed, text: said + quote, output: lines, isConfidential }
}
