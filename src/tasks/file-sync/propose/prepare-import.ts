/** Compares the files with the cluster, and has the nodes check the changes that follow. Nothing is proposed yet. */
import {
  refusalOfSecrets,
  refuseMalformedFlags,
  onBaseOf,
  type AuthorAccess,
  type Warn,
} from '../../../client/changes/index.js'
import { errorTable } from '../../../base/error-table.js'
import { CountersignError } from '../../../base/errors.js'
import type { CountersignClient } from '../../../client/api/index.js'
import type { PlainWrite } from '../../../domain/risk/index.js'
import { withoutSecrets } from '../../../domain/risk/secrets.js'
import type { DiffView } from '../../../domain/queries/index.js'
import { planImport, type ImportPlan } from '../plan/plan-import.js'
import { plainOf } from '../read/read-settings.js'
import { isNewSecret, pathsWithSecrets, reportedSecrets } from '../secrets/secrets.js'
import { splitByReaders } from '../plan/split-import.js'
import { quotaUsedUp, readQuota, type Quota } from './quota.js'
import { refuseRolledBack } from './retry.js'
import { prepareChanges, type PreparedChange } from './prepare-changes.js'
import type { ImportTask, ImportReporter } from './task.js'

export interface PreparedImport {
  readonly plan: ImportPlan
  readonly prepared: readonly PreparedChange[]
  readonly differences: readonly DiffView[]
  /** The number of changes in the whole import. Those beyond the quota are not prepared. */
  readonly needed: number
  /** The warning that these changes are independent. Empty if there is only one. */
  readonly separate: readonly string[]
  readonly quota: Quota
  /** Paths whose secrets would be stored in plain text. */
  readonly secrets: ReadonlySet<string>
  /** True if a rule refuses some of those secrets. Only a dry run gets this far then. */
  readonly isRefused: boolean
}

export async function prepareImport(
  access: AuthorAccess,
  reporter: ImportReporter,
  task: ImportTask,
  alsoSecret: ReadonlySet<string> = new Set(),
): Promise<PreparedImport> {
  const client = await access.client()
  const { request, terms, single } = task
  const { origin, sealFor } = request
  const plan = await planImport(client, { ...request, alsoSecret })
  const { entries, overtaken, rolledBack } = plan
  refuseRolledBack(rolledBack, request.retry)
  const { batches, why } = splitByReaders(plan.differences, plan.readership, terms.perChange)
  const needed = batches.length
  if (single !== undefined && needed > 1) {
    const readers = new Set(plan.differences.map(({ path }) => plan.readership.of(path).key))
    const next =
      readers.size > 1
        ? 'Give each prefix that has its own readers, such as that of a service, a job of its own with --below PREFIX (docs/guides/pull-requests.md).'
        : 'Split the pull request, or import these files once without --pull-request.'
    throw new CountersignError(
      'TOO_LARGE',
      `The differences at ${plan.differences.length} paths need ${needed} changes, and a pull request has one. ${why}`,
      { details: { next } },
    )
  }
  const separate =
    needed <= 1
      ? []
      : [
          `This import is ${needed} separate changes. Each is approved, activated and rolled back on its own, so services may run with only a part of it.`,
          `  ${why}`,
        ]
  const freed = single?.replaces === true ? 1 : overtaken.length
  const quota = await readQuota(access, client, freed)
  if (needed > 0 && quota.room === 0) throw quotaUsedUp(quota, needed)
  const most = terms.isDryRun === true ? needed : quota.room
  const base = onBaseOf(entries, origin.below, client)
  // The changes of an import are checked together, because a flag may be split between two.
  await refuseMalformedFlags(
    base,
    plan.differences.map(({ path, after }) => ({
      action: after === undefined ? 'delete' : 'put',
      path,
      value: plainOf(after),
    })),
  )
  const refuse = (writes: readonly PlainWrite[]) =>
    refuseSecrets(reporter.warn, base, writes, terms.isDryRun === true)
  const isScanned = ({ path }: DiffView): boolean => request.notSecret?.has(path) !== true
  const plain = writesOf(plan.differences.filter(isScanned))
  // Some secrets show only in a whole value. Plan again to seal those too, before anything is sent.
  const missed = plan.differences.filter(
    (item) => isScanned(item) && !alsoSecret.has(item.path) && isNewSecret(item),
  )
  if (missed.length > 0 && (await sealFor()).length > 0) {
    const paths = new Set([...alsoSecret, ...missed.map(({ path }) => path)])
    return prepareImport(access, reporter, task, paths)
  }
  // A dry run goes on with placeholders, so that no refused secret is sent for a preview.
  let isRefused = await refuse(plain)
  const sent = isRefused
    ? batches.map((batch) => batch.map((item) => (isScanned(item) ? withPlaceholders(item) : item)))
    : batches
  const prepared = await prepareChanges(access, reporter, base, sent, {
    ...terms,
    ...(plan.caveats.length > 0 && {
      reason: [terms.reason ?? [], plan.caveats].flat().join('\n'),
    }),
    most,
    rolledBack,
    origin,
    plan,
    single,
    freesQuota: freed > 0,
    masked: isRefused ? plain : [],
  })
  const differences = batches.slice(0, most).flat()
  const reports = prepared.map(({ risk }) => risk)
  const scanned = differences.filter(isScanned)
  const secrets = pathsWithSecrets(scanned, reports)
  // The nodes' risk reports detect more secrets than this client does. Plan again to seal those too.
  const isSealable =
    [...secrets].some((path) => !alsoSecret.has(path)) && (await sealFor()).length > 0
  if (isSealable) return prepareImport(access, reporter, task, new Set([...alsoSecret, ...secrets]))
  if (!isRefused) {
    const reported = reportedSecrets(reports)
    const writes = writesOf(scanned).filter(({ path }) => reported.has(path))
    isRefused = await refuse(writes.map((write) => ({ ...write, isReported: true })))
  }
  return { plan, prepared, differences, secrets, isRefused, quota, needed, separate }
}

/** Throws if one of the values must be sealed. A dry run only warns, and returns true. */
async function refuseSecrets(
  warn: Warn,
  client: CountersignClient,
  writes: readonly PlainWrite[],
  isDryRun: boolean,
): Promise<boolean> {
  const refusal = await refusalOfSecrets(client, writes, { isEntered: true })
  if (refusal === null) return false
  if (!isDryRun) throw CountersignError.fromRefusal(refusal)
  warn(`The import would be refused. ${refusal.message} ${errorTable[refusal.code].sentence}`)
  return true
}

function writesOf(differences: readonly DiffView[]): readonly PlainWrite[] {
  return differences.flatMap(({ path, after }) =>
    after?.kind === 'value' ? { path, value: after.value } : [],
  )
}

function withPlaceholders(item: DiffView): DiffView {
  const { path, after } = item
  if (after?.kind !== 'value') return item
  return { ...item, after: { ...after, value: withoutSecrets(path, after.value) } }
}
