/** What an import prints: the plan before the question, and the result after it. */
import { shortId } from '../../base/short-id.js'
import { timeText } from '../../base/time-text.js'
import { counted } from '../../base/wording.js'
import { deliveredDiff, verifiedDiff, onBaseOf, tierIn } from '../../client/changes/index.js'
import { momentText } from '../../domain/formats/index.js'
import {
  hasOwnFiles,
  maskSecrets,
  secretLines,
  type EarlierChange,
  type ImportPlan,
  type PreparedChange,
  type Quota,
  type PreparedImport,
  type ImportProgress,
  type ImportTask,
  type ImportReporter,
} from '../../tasks/file-sync/index.js'
import { touchNotice } from '../changes/rating-author.js'
import { rotationLines } from '../changes/rotation-lines.js'
import { explain } from '../failure-text.js'
import type { Detail, Output } from '../output.js'
import { limitRemarks } from '../present/content.js'
import { diffLines, namesOf } from '../present/diff.js'
import { plainJson } from '../present/plain-json.js'
import { pathsInFiles } from '../present/file.js'
import { joinStages, type PromptedChange } from '../present/review.js'
import { previewLines, shownFindings, gistIn } from '../present/risk.js'
import { nodeWarningLines } from '../present/rollout.js'
import type { Session } from '../session.js'
import { escapeLine, flatLines } from '../terminal-text.js'
import { fieldTerms, findingsOfMarks, overwriteMarks } from '../../domain/review/index.js'
import { needText } from '../../domain/changes/index.js'
import { plainText } from '../../domain/wording/index.js'
import { writerLines } from './choose-side.js'

export interface ImportReport {
  /** The value for `--json`, with the work done by then. */
  readonly result: () => object
  /** The differences, required approvals and warnings that the importer signs for. */
  readonly sheet: (style: Output['style']) => string[]
}

export async function reportOf(
  session: Session,
  { request, single }: ImportTask,
  { plan, prepared, differences, secrets, isRefused, quota, needed, separate }: PreparedImport,
  done: ImportProgress,
): Promise<ImportReport> {
  const { overtaken } = plan
  const writers = new Map(plan.entries.map(({ path, changeId }) => [path, changeId]))
  const verified = await verifiedDiff(session, { diff: differences, base: differences, writers })
  const client = onBaseOf(plan.entries, request.origin.below, await session.client())
  const access = {
    cluster: session.cluster,
    eachNode: session.eachNode,
    client: () => Promise.resolve(client),
  }
  const shown = maskSecrets(await deliveredDiff(access, verified), secrets, request.notSecret)
  const warnings = prepared.flatMap(({ preview }) => preview?.warnings ?? [])
  const result = (): object => ({
    below: request.origin.below,
    same: plan.same,
    waiting: plan.waiting,
    differences: plainJson(shown),
    changes: done.changes,
    ...(needed > 1 && { separateChanges: needed }),
    leftOut: request.leftOut.map(({ file, why }) => ({ file, why })),
    kept: plan.kept,
    sealed: plan.sealed,
    sealedWaiting: plan.waitingIn
      .flatMap(({ writes }) => writes)
      .flatMap(({ path, after }) => (after?.kind === 'sealed' ? path : [])),
    changedInCluster: plan.staying.map(({ item }) => item.path),
    overwrites: plan.overwrites.map(({ path, write, undoes }) => ({
      path,
      changeId: write.changeId,
      undoes,
    })),
    secrets: [...secrets],
    overtaken: [...new Set([...done.withdrawn, ...overtaken])].map(titled),
    rivals: plan.rivals.map(titled),
    ...(warnings.length > 0 && { warnings }),
  })
  const { detail } = session.output
  const findings = [
    ...prepared.flatMap(({ risk }) => shownFindings(risk, detail)),
    ...findingsOfMarks(overwriteMarks(plan.overwrites).join('\n')),
  ]
  const remarks = prepared.map((change) => remarksOf(session.output, change, single !== undefined))
  const sheet = (style: Output['style']): string[] => [
    ...diffLines(shown, style, { findings }),
    ...prepared.flatMap(({ risk }, at) => [
      ...(remarks[at] ?? []),
      ...previewLines(risk, style, detail, pathsInFiles(shown)),
    ]),
    ...secretLines(secrets, isRefused),
    ...separate,
    ...quotaLines(quota, needed),
  ]
  return { result, sheet }
}

const titled = ({ change: { changeId, title } }: EarlierChange): object => ({ changeId, title })

export function doneLines({ changes, withdrawn }: ImportProgress): readonly string[] {
  return [
    ...withdrawn.map(({ change }) => `change ${change.changeId}  WITHDRAWN`),
    ...changes.map(
      ({ changeId, state, paths, shortCode: code }) =>
        `change ${changeId}  ${state}  ${counted(paths, 'path')}  ${code}`,
    ),
  ]
}

/** More ids would not fit into a line. */
const idsShownMax = 5

export function approvalLines({ changes }: ImportProgress): readonly string[] {
  const ids = changes.flatMap(({ changeId, state, trials = [] }) =>
    state === 'OPEN' && trials.every((trial) => trial.state !== 'failed') ? shortId(changeId) : [],
  )
  if (ids.length === 0) return []
  const command = ids.length > idsShownMax ? 'inbox' : `approve ${ids.join(' ')}`
  return [`Give the approvers the fingerprint above, and ask them to run: countersign ${command}`]
}

export function planLines(
  { overtaken, rivals, staying: all, comparison, kept, remarks, stringRemarks }: ImportPlan,
  detail: Detail,
): readonly string[] {
  const staying = all.filter(({ item }) => !comparison.temporary.has(item.path))
  return flatLines([
    limitRemarks(remarks, detail, 5),
    limitRemarks(stringRemarks, detail, 1),
    overtaken.map((each) => `${nameOf(each)} will be withdrawn: the files have changed since`),
    rivals.map(
      (each) =>
        `${nameOf(each)} is also open and sets other values at the same paths. Withdraw the one you do not want.`,
    ),
    staying.length > 0 && [
      "The cluster's values stay:",
      ...writerLines(staying),
      `  ${hasOwnFiles(comparison.settings) ? '`countersign pull` brings them into the files (secrets need --identity). ' : ''}To propose the value of a file instead, add --use-file NAME.`,
    ],
    kept.length > 0 &&
      `not deleted, because they may be in files that were left out: ${namesOf(kept)}`,
  ])
}

function nameOf({ change: { changeId, title } }: EarlierChange): string {
  return `change ${shortId(changeId)} "${escapeLine(title)}"`
}

/** Warns, before anything is signed, if the quota is too small for the import. */
function quotaLines({ most, room }: Quota, changes: number): readonly string[] {
  if (changes <= room) return []
  return [
    `The import needs ${changes} changes. You may have ${most} open at a time, so one run proposes only the first ${room}.`,
    '  Run it again when they are approved. A larger --per-change needs fewer changes.',
  ]
}

/** Returns the notes to show before a change is signed. */
function remarksOf(
  { remarkStyle }: Output,
  { message, written, title, risk, preview, retried, marks }: PreparedChange,
  isSingle: boolean,
): readonly string[] {
  const { rules = [] } = preview ?? {}
  const needs = rules.map(({ rule }) => needText(rule, tierIn(risk))).join('; ')
  const context = { body: message.body, timeText, momentText }
  const terms = fieldTerms(
    [
      'ticket',
      'requestedBy',
      'stages',
      'schedule',
      'lasts',
      'dependsOn',
      'rollback',
      ...(isSingle ? [] : (['activate'] as const)),
    ],
    context,
  )
  return [
    `${remarkStyle.bold(escapeLine(title))}: ${counted(written.length, 'path')}${needs && `, needs ${needs}`}`,
    ...retried.map((line) => `  ${line}`),
    ...marks.map((line) => `${remarkStyle.yellow('warning')}: ${escapeLine(line)}`),
    ...joinStages(terms).map(({ name, lines }) => `  ${name} ${plainText(lines)}`),
    ...nodeWarningLines(preview, remarkStyle, risk),
    ...rotationLines(message.body, written, preview).map(remarkStyle.yellow),
  ]
}

export function promptedOf({ title, risk, preview }: PreparedChange): PromptedChange {
  return { title, ...gistIn(risk), warnings: preview?.warnings }
}

export function importReporter(session: Session): ImportReporter {
  const { output } = session
  return {
    onProgress: output.progress,
    warn: output.warn,
    onTouch: touchNotice(session),
    onConflict(error) {
      const why = escapeLine(explain(error).message)
      output.note('', `Something changed in the meantime: ${why}`, 'Comparing again.', '')
    },
    explain,
  }
}
