/** What an import prints: the plan before the question, and the result after it. */
import { shortId } from '../../base/short-id.js'
import { counted } from '../../base/wording.js'
import { deliveredDiff, verifiedDiff } from '../../changes/index.js'
import {
  maskSecrets,
  secretLines,
  type EarlierChange,
  type ImportPlan,
  type ImportRequest,
} from '../../sync/index.js'
import type { Detail, Output } from '../output.js'
import { limitRemarks } from '../present/content.js'
import { diffLines, namesOf } from '../present/diff.js'
import { plainJson } from '../present/plain-json.js'
import { pathsInFiles } from '../present/file.js'
import { previewLines, shownFindings } from '../present/risk.js'
import { onBaseOf } from './prepare-changes.js'
import type { Session } from '../session.js'
import { escapeLine, flatLines } from '../terminal-text.js'
import { quotaLines } from './import-quota.js'
import type { PreparedImport } from './prepare-import.js'
import { findingsOfMarks, overwriteMarks, type ShownTrial } from '../../review/index.js'
import { leftOutText } from './placing-options.js'
import { writerLines } from './choose-side.js'

export interface ProposedChange {
  readonly changeId: string
  readonly state: string
  readonly paths: number
  readonly contentDigest: string
  readonly shortCode: string
  readonly trials?: readonly ShownTrial[]
}

/** The work done so far, accumulated across retries. */
export interface ImportProgress {
  readonly changes: ProposedChange[]
  readonly withdrawn: EarlierChange[]
}

export interface ImportReport {
  /** The value for `--json`, with the work done by then. */
  readonly result: () => object
  /** The differences, required approvals and warnings that the importer signs for. */
  readonly sheet: (style: Output['style']) => string[]
}

export async function reportOf(
  session: Session,
  request: ImportRequest,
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
  const warnings = prepared.flatMap((change) => change.warnings ?? [])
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
    changedInCluster: plan.staying
      .map(({ item }) => item.path)
      .filter((path) => !plan.passedOver.includes(path)),
    ...(plan.passedOver.length > 0 && { notCompared: plan.passedOver }),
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
  const sheet = (style: Output['style']): string[] => [
    ...diffLines(shown, style, { findings }),
    ...prepared.flatMap(({ remarks, risk }) => [
      ...remarks,
      ...previewLines(risk, style, detail, pathsInFiles(shown)),
    ]),
    ...secretLines(secrets, isRefused),
    ...separate,
    ...quotaLines(quota, needed),
  ]
  return { result, sheet }
}

const titled = ({ change: { changeId, title } }: EarlierChange): object => ({ changeId, title })

/** Says why nothing is proposed. The files match only if `drift` says so too. */
export function idleText({ waiting, same, drift }: ImportPlan, { leftOut }: ImportRequest): string {
  if (drift === undefined)
    return `${counted(waiting, 'path waits', 'paths wait')} for approval already`
  const { values, layouts, notCompared } = drift
  const differing =
    values.length > 0 ? `at ${namesOf(values.map(({ path }) => path))}` : 'in order or spelling'
  const text =
    values.length + layouts.length > 0
      ? `the cluster still differs from the files ${differing}`
      : notCompared.length > 0
        ? `${counted(notCompared.length, 'secret')} could not be compared, and the rest agrees`
        : `${counted(same, 'path already matches', 'paths already match')} the files`
  return text + leftOutText(leftOut)
}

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
  return [`Give the approvers the short code above, and ask them to run: countersign ${command}`]
}

export function planLines(
  {
    overtaken,
    rivals,
    staying: all,
    passedOver,
    comparison,
    kept,
    remarks,
    stringRemarks,
  }: ImportPlan,
  detail: Detail,
): readonly string[] {
  const staying = all.filter(
    ({ item }) => !comparison.temporary.has(item.path) && !passedOver.includes(item.path),
  )
  return flatLines([
    passedOver.length > 0 &&
      `warning: these secrets stay as they are sealed, and the files may have others: ${namesOf(passedOver)}. If you have edited one, add --use-file NAME.`,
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
      '  `countersign pull` brings them into the files (secrets need --identity). To propose the value of a file instead, add --use-file NAME.',
    ],
    kept.length > 0 &&
      `not deleted, because they may be in files that were left out: ${namesOf(kept)}`,
  ])
}

function nameOf({ change: { changeId, title } }: EarlierChange): string {
  return `change ${shortId(changeId)} "${escapeLine(title)}"`
}
