/** Opens secrets and seals them for the current identities of the same services, and for the readers that they lack. */
import { openStates, type Path } from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import { failure } from '../../../base/failures.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { shortId } from '../../../base/short-id.js'
import type { ProposedOp, SealTarget } from '../../api/index.js'
import { resealValue } from '../../api/internal.js'
import { claimOf } from '../../../domain/differences/index.js'
import { escapeLine } from '../../../domain/wording/index.js'
import type { Warn } from '../author-access.js'
import { inBatches } from '../batches.js'
import { readReadership } from '../restrictions.js'
import { verifiedDiff, type ClusterAccess } from '../verified-diff.js'
import { readRecipients } from './recipients.js'
import type { SealedValue } from './seal-status.js'

export interface WaitingSecret {
  readonly path: Path
  /** The change that must end first. */
  readonly changeId: string
  readonly why: string
}

interface ResealPlan {
  /** The writes of each change. */
  readonly batches: readonly (readonly ProposedOp[])[]
  readonly waiting: readonly WaitingSecret[]
  readonly unopened: readonly SealedValue[]
}

export async function planReseal(
  access: ClusterAccess,
  outdated: readonly SealedValue[],
  identities: string,
  warn: Warn,
): Promise<ResealPlan> {
  const waiting = await findWaiting(access, outdated)
  const busy = new Set(waiting.map(({ path }) => path))
  const due = outdated.filter(({ entry }) => !busy.has(entry.path))
  if (due.length === 0) return { batches: [], waiting, unopened: [] }
  await refuseUnverified(access, due)
  const recipients = await readRecipients(access, warn)
  const stays = (id: string): boolean =>
    recipients.records.some(
      (one) => one.name === id && one.recipient !== undefined && one.status !== 'removed',
    )
  const ops: ProposedOp[] = []
  const unopened: SealedValue[] = []
  for (const value of due) {
    const { path, content } = value.entry
    const targets = [
      ...(await recipients.named(value.services.filter(stays))),
      ...(await recipients.at(path, { only: value.missing })),
    ]
    const gone = value.services.filter((one) => !stays(one))
    if (gone.length > 0) {
      const then =
        targets.length > 0
          ? 'It is sealed for the others only.'
          : `If nobody needs it: countersign propose --delete ${path}`
      warn(
        escapeLine(
          `${path} is sealed for ${gone.join(', ')}, which has no identity any more. ${then}`,
        ),
      )
    }
    if (targets.length === 0) continue
    try {
      ops.push({
        action: 'put',
        path,
        sealed: await resealValue(path, content, identities, targets),
      })
    } catch (thrown) {
      if (CountersignError.from(thrown).code !== 'CANNOT_OPEN') throw thrown
      unopened.push(value)
    }
  }
  const readership = await readReadership(await access.client())
  const groups = groupedBy(ops, ({ path }) => readership.of(path).key)
  return { batches: [...groups.values()].flatMap(inBatches), waiting, unopened }
}

/**
 * Writing these paths would make an open change stale, or would keep a secret for good that is not final yet.
 * The open change may be that of an earlier run.
 */
async function findWaiting(
  access: ClusterAccess,
  values: readonly SealedValue[],
): Promise<readonly WaitingSecret[]> {
  const client = await access.client()
  const { value: open } = await client.listChanges({ states: openStates })
  const proposedBy = new Map(
    open.flatMap(({ changeId, paths }) => paths.map((path) => [path, changeId] as const)),
  )
  const unratified = new Set<string>()
  for (const idPrefix of new Set(values.flatMap(({ entry }) => entry.changeId || []))) {
    const [change] = (await client.listChanges({ idPrefix, limit: 1 })).value
    if (change?.state === 'ACTIVE' && change.review?.state === 'open') unratified.add(idPrefix)
  }
  return values.flatMap(({ entry: { path, changeId: writer, rollout } }) => {
    const changeId = proposedBy.get(path) ?? writer
    const because = (what: string): WaitingSecret => ({
      path,
      changeId,
      why: `change ${shortId(changeId)} ${what}`,
    })
    if (proposedBy.has(path)) return because('is open and writes it')
    if (rollout !== undefined) return because('is still rolling it out')
    return unratified.has(writer) ? because('wrote it in an emergency, and is not ratified') : []
  })
}

/** A value names the services that get its secret. A node that could add one would learn the secret. */
export async function refuseUnverified(
  access: ClusterAccess,
  values: readonly Pick<SealedValue, 'entry'>[],
): Promise<void> {
  const checked = await verifiedDiff(access, claimOf(values.map(({ entry }) => entry)))
  const bad = checked.find(
    ({ before, unverified }) => before === undefined || unverified !== undefined,
  )
  if (bad === undefined) return
  throw failure(
    'UNPROVEN',
    `Nothing was sealed, because ${bad.path} is not verified: ${bad.unverified ?? 'it has no proof'}.`,
    `Try another node. If none has the receipt, propose that secret again with --seal ${bad.path}.`,
  )
}

/** Leaves out the services that have no recipient. No proof shows that, so a majority must say it. */
export async function readTargets(
  access: ClusterAccess,
  values: readonly Pick<SealedValue, 'services'>[],
  warn: Warn,
): Promise<readonly SealTarget[]> {
  const { records, named } = await readRecipients(access, warn)
  const hasKey = (id: string): boolean =>
    records.some(({ name, recipient }) => name === id && recipient !== undefined)
  return named(values.flatMap(({ services }) => services).filter(hasKey))
}
