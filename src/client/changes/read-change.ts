/** Reads a change for the terminal and MCP: fetches it, checks it with `openChange`, and verifies its old values. */
import { epochPath, type ProposeBody } from '../../core/approval/index.js'
import { isUnderFlags } from '../../domain/flags/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { CountersignError } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import {
  earlierObjections,
  openRevision,
  type CountersignClient,
  type OpenedRevision,
} from '../api/index.js'
import {
  manyEntriesAt,
  previousVersions,
  warnOfLeftOut,
  warnOfOtherVersions,
  type ClusterReads,
  type PreviousVersion,
} from '../api/internal.js'
import { compareWithCurrent, openChange } from '../../domain/review/index.js'
import {
  diffRollbackPlan,
  isDescribed,
  isShownAsDiff,
  type Objection,
} from '../../domain/changes/index.js'
import type { RollbackWrites } from '../../domain/rollbacks/index.js'
import type { Adoption } from '../../domain/rollouts/index.js'
import { withLoginVerdict } from './login-review.js'
import { readSourceReplicas } from './read-replicas.js'
import type { ChangeView } from '../../domain/queries/index.js'
import {
  deliveredSheet,
  readLayoutsAhead,
  unasked,
  verifiedDiff,
  type ClusterAccess,
  type Reviewed,
} from './verified-diff.js'
import { ignoreFailure, usage } from '../../base/failures.js'

export interface OpenChange {
  readonly change: ChangeView
  readonly opened: OpenedRevision
  readonly reviewed: Reviewed
  /** Paths that other changes have written since this revision. Empty for a change that is not open. */
  readonly moved: readonly string[]
  /** The id of the change that last wrote each path that has a value. */
  readonly writers: ReadonlyMap<string, string>
  /** Earlier rejections and revocations of the deployments that this change would approve. */
  readonly objections: readonly Objection[]
  /** What the single digests of this change follow on their targets. */
  readonly previous?: readonly PreviousVersion[]
  /** What the replicas say now of the changes whose values it promotes. */
  readonly sourceUnits?: readonly Adoption[]
  /** The warnings about what a promotion leaves out. The nodes do not give these, so a later read lacks them. */
  readonly leftOut?: readonly string[]
  readonly revision: number
  /** Set only when the rollback is about to be signed. */
  readonly rollbackWrites?: RollbackWrites
}

interface OpenOptions {
  readonly asker?: string
  readonly revision?: number
  readonly local?: boolean
  /** Set to false if the diff is not shown. Its old values then stay unverified. */
  readonly showsDiff?: boolean
}

export async function readChange(
  access: ClusterAccess,
  client: CountersignClient,
  text: string,
  options: OpenOptions = {},
): Promise<OpenChange> {
  const { clusterId, genesis } = await access.cluster()
  const read = { local: options.local === true }
  const changeId = await findChangeId(client, text, read)
  const { value: change, revision } = await client.getChange(changeId, {
    ...read,
    ...definedFields({ asker: options.asker }),
  })
  if (options.revision !== undefined && options.revision > change.revision) {
    throw usage(
      `Change ${shortId(changeId)} has no revision ${options.revision}.`,
      `Its latest revision is ${change.revision}.`,
    )
  }
  const found = openChange(change, {
    changeId,
    clusterId,
    ...definedFields({ revision: options.revision }),
  })
  const { opened } = found
  const { body } = opened
  const paths = body.ops.map((op) => op.path)
  const existing = body.base.filter(({ modRevision }) => modRevision > 0).map(({ path }) => path)
  // Every proposal in a restored cluster asserts the epoch document.
  const entries = await manyEntriesAt(
    client,
    [...new Set([...paths, epochPath])],
    new Set(existing),
    read,
  )
  const { claimed, moved } = compareWithCurrent(found, entries)
  const isCurrent = isShownAsDiff(change.state, body.kind)
  // Today's layouts say nothing about what a closed change did.
  const isDelivered = isCurrent && options.showsDiff !== false
  const ahead = isDelivered ? await readLayoutsAhead(access, claimed.diff, read) : undefined
  const checked = async () =>
    options.showsDiff === false ? unasked(claimed) : verifiedDiff(access, claimed, read)
  const reviewed = {
    body,
    contentDigest: opened.contentDigest,
    diff: isCurrent ? await checked() : claimed.diff,
    ...(!isCurrent &&
      paths.some((path) => isDescribed(path) || isUnderFlags(path)) && {
        pastDiff: await checked(),
      }),
    rollbackDiff: diffRollbackPlan(opened),
    defaults: genesis.defaults,
    missing: opened.missing,
    ...(await targetOf(client, body, read)),
    ...definedFields(opened, ['rationale', 'idToken']),
  }
  // A source that cannot be read must not keep anybody from rejecting the change.
  const leftOut = isCurrent
    ? ((await warnOfLeftOut(client, change, opened.rationale, read).catch(ignoreFailure)) ?? [
        'What this promotion leaves out could not be read.',
      ])
    : []
  const versions = await warnOfOtherVersions(client, change, opened, read).catch(ignoreFailure)
  const warnings = [...leftOut, ...(versions ?? ['Its other versions could not be read.'])]
  return {
    change:
      warnings.length === 0
        ? change
        : { ...change, warnings: [...warnings, ...(change.warnings ?? [])] },
    ...(leftOut.length > 0 && { leftOut }),
    opened,
    revision,
    reviewed: isDelivered
      ? await withLoginVerdict(access, await deliveredSheet(access, reviewed, { ...read, ahead }))
      : reviewed,
    moved,
    writers: claimed.writers,
    ...(isDelivered && { sourceUnits: await readSourceReplicas(client, change, read) }),
    objections: await earlierObjections(client, change, body, read),
    previous: options.showsDiff === false ? [] : await previousVersions(client, change, body, read),
  }
}

/** A node limits the concurrent requests of one caller. */
export const changesAtOnce = 4

/** Runs `review`, whose first reads of these changes then cost one round trip. `texts` are ids or prefixes of them. */
export async function withPrefetched<Result>(
  client: CountersignClient,
  texts: readonly string[],
  { asker, showsDiff = true, local = false }: OpenOptions,
  review: () => Promise<Result>,
): Promise<Result> {
  if (local) return review()
  // The layouts of a diff come from a majority.
  if (showsDiff) client.connectToAll?.()
  const fetched = await Promise.allSettled(
    texts
      .slice(0, changesAtOnce)
      .map(async (text) =>
        client.prefetchReview?.({ idPrefix: parseId(text), asker, withReceipts: showsDiff }),
      ),
  )
  try {
    for (const one of fetched) if (one.status === 'rejected') throw one.reason
    return await review()
  } finally {
    for (const one of fetched) if (one.status === 'fulfilled') one.value?.()
  }
}

/** Returns the title of the change that a rollback undoes, if the node's copy has the digest in `target`. */
async function targetOf(
  client: CountersignClient,
  { target, clusterId }: ProposeBody,
  read: { readonly local: boolean },
): Promise<Pick<Reviewed, 'targetTitle'>> {
  if (target === undefined) return {}
  const opened = await client
    .getChange(target.changeId, read)
    .then(({ value }) => openRevision(value, { clusterId }))
    .catch(() => undefined)
  return opened?.contentDigest === target.contentDigest ? { targetTitle: opened.body.title } : {}
}

type IdRead = Pick<OpenOptions, 'local'>

/** Resolves an id, or a unique prefix of one, to the full change id. */
export async function findChangeId(
  client: ClusterReads,
  text: string,
  read: IdRead = {},
): Promise<string> {
  const [found = ''] = await findChangeIds(client, [text], read)
  return found
}

/** Resolves several ids or prefixes. Two of them may name the same change. */
export async function findChangeIds(
  client: ClusterReads,
  texts: readonly string[],
  read: IdRead = {},
): Promise<readonly string[]> {
  const found: string[] = []
  for (const given of texts.map(parseId)) {
    found.push(isWhole(given) ? given : onlyOne(given, await idsBeginning(client, given, read)))
  }
  return found
}

async function idsBeginning(
  client: ClusterReads,
  idPrefix: string,
  { local }: IdRead,
): Promise<string[]> {
  const { value: changes } = await client.listChanges({
    idPrefix,
    ...(local === true && { local }),
  })
  return changes.map(({ changeId }) => changeId)
}

const isWhole = (id: string): boolean => id.length === 32

function parseId(text: string): string {
  const given = text.toLowerCase()
  if (!/^[0-9a-f]{1,32}$/.test(given)) {
    throw usage(`"${text}" is not a change id.`, '`countersign changes` lists the ids.')
  }
  if (given.length < 4) throw usage(`"${text}" is too short: give at least 4 digits.`)
  return given
}

function onlyOne(given: string, found: readonly string[]): string {
  const [only] = found
  if (only !== undefined && found.length === 1) return only
  if (only === undefined) {
    throw new CountersignError('UNKNOWN_CHANGE', `No change id begins with ${given}.`, {
      details: { next: 'See `countersign changes`.' },
    })
  }
  throw usage(
    `${found.length} change ids begin with ${given}.`,
    `Give more digits: ${found.slice(0, 5).join(', ')}.`,
  )
}
