/** Finds what the approval of a single digest follows on its target. It is a node's word, and is shown as that. */
import {
  deploymentsPrefix,
  isOpen,
  type Path,
  type ProposeBody,
} from '../../../core/approval/index.js'
import { releaseTargetAt } from '../../../domain/kubernetes/index.js'
import { CountersignError } from '../../../base/errors.js'
import { timeText } from '../../../base/time-text.js'
import type { ChangeView } from '../../../domain/queries/index.js'
import {
  approvedBy,
  deploymentAt,
  recordOf,
  shortDigest,
  withoutVersion,
  type Deployment,
  type RecordedDeployment,
} from '../../../domain/deployments/index.js'
import { escapeLine } from '../../../domain/wording/index.js'
import { sourceFacts, type SourceFact } from '../../../domain/deployments/words/index.js'
import type { ChangesQuery, CountersignClient, ReadOptions } from '../types.js'

export interface VersionSource extends Pick<CountersignClient, 'history'> {
  listChanges(
    query: ChangesQuery,
  ): Promise<{ readonly value: readonly { readonly paths: readonly Path[] }[] }>
}

/** All texts are safe to print. */
export interface PreviousVersion {
  readonly text: string
  /** From the source of the previous version to that of the new one. */
  readonly source: readonly SourceFact[]
}

/** A target may have many images, each with its own approvals. */
const approvalsReadMax = 30
const digestsMax = 4

/** Returns none for a closed change, and for a release, whose diff has the previous one. */
export async function previousVersions(
  source: VersionSource,
  change: Pick<ChangeView, 'state'>,
  { ops }: Pick<ProposeBody, 'ops'>,
  read: Pick<ReadOptions, 'local'> = {},
): Promise<readonly PreviousVersion[]> {
  if (!isOpen(change) || ops.some(({ path }) => releaseTargetAt(path) !== null)) return []
  const wanted = ops.flatMap((op) =>
    'value' in op
      ? (approvedBy({ path: op.path, content: { kind: 'value', value: op.value } }) ?? [])
      : [],
  )
  const found = wanted.slice(0, digestsMax).map(async (deployment) => {
    const previous = await previousOf(source, deployment, read).catch((thrown: unknown) => {
      // This only informs, so a reader who may not see the other approvals can still decide.
      if (thrown instanceof CountersignError) return undefined
      throw thrown
    })
    return previous === undefined ? [] : [versionOf(previous, deployment)]
  })
  return (await Promise.all(found)).flat()
}

/** Returns the latest approval that still holds under the same name, or else the latest of the target. */
export async function previousOf(
  source: VersionSource,
  { target, digest, artifact }: Deployment,
  read: Pick<ReadOptions, 'local'>,
): Promise<RecordedDeployment | undefined> {
  const prefix = `${deploymentsPrefix}${target}/`
  const query = { ...read, prefix, limit: approvalsReadMax, states: ['ACTIVE'] } as const
  const { value: changes } = await source.listChanges(query)
  const paths = [...new Set(changes.flatMap((change) => change.paths))].filter((path) => {
    const key = deploymentAt(path)
    return key?.target === target && key.digest !== digest
  })
  let latest: RecordedDeployment | undefined
  for (const path of paths.slice(0, approvalsReadMax)) {
    const [write] = (await source.history(path, { ...read, limit: 1 })).value
    const record = write && recordOf(write, undefined)
    if (record && withoutVersion(record.artifact) === withoutVersion(artifact)) return record
    latest ??= record ?? undefined
  }
  return latest
}

function versionOf(previous: RecordedDeployment, next: Deployment): PreviousVersion {
  const { target, artifact, digest, at } = previous
  const name = `${escapeLine(artifact)} (${shortDigest(digest)})`
  return {
    text: `Previous version on ${escapeLine(target)}, as the node reports it: ${name}, approved ${timeText(at)}.`,
    source: sourceFacts(previous.source, next.source),
  }
}
