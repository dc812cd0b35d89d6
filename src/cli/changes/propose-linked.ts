/** `propose --then`: the same edits for two environments, as two linked changes. Running it again finds both. */
import { randomBytes } from 'node:crypto'
import {
  deploymentsPrefix,
  firstOf,
  isOpen,
  isPath,
  isSystemPath,
  limits,
  linkedId,
  openStates,
} from '../../core/approval/index.js'
import type { Hex16, Path } from '../../core/approval/index.js'
import type { ErrorCode } from '../../base/error-table.js'
import { failure, ignoreFailure, usage } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import {
  composeRoutine,
  previewMessage,
  type ChangeRequest,
  type ComposedChange,
} from '../../client/changes/index.js'
import { GateVersions, type GateVersion } from '../../tasks/pipeline-gate/index.js'
import {
  readCurrent,
  requestOf,
  titleOf,
  valueOf,
  type ProposedOp,
} from '../../client/api/index.js'
import { requireLevel, withUsersKept } from '../../client/api/internal.js'
import { isUnderFlags } from '../../domain/flags/index.js'
import { replacementOf } from '../../domain/changes/index.js'
import { canonicalText, shortCode, type Json } from '../../core/signing/index.js'
import { commitLinesOfTags } from '../deployments/commit-list.js'
import { ancestorLines, namesEarlierCommit, tagsSearchedMax } from '../deployments/tag-order.js'
import { withdrawOutdated } from '../deployments/withdraw-outdated.js'
import type { Output } from '../output.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { asDryRunEnd } from '../dry-run.js'
import { foresee, refusalIn } from './foresee.js'
import { proposeChange } from './propose-change.js'
import { ratingAuthor } from './rating-author.js'
import { goesOn, waitBehind } from './wait-behind.js'
import type { Awaited } from './wait.js'

interface Put {
  readonly action: 'put'
  readonly path: Path
  readonly value: Json
}

interface Placed {
  readonly changeId: Hex16
  /** An approved older version that goes first. */
  readonly behind: Hex16 | undefined
}

/** With `--json`, the result is that of the first change, and `changes` lists both. */
export async function proposeLinked(
  session: Session,
  request: ChangeRequest,
  prefix: string,
  waitMs?: number,
): Promise<readonly Awaited[]> {
  const given = plainPuts(request)
  const { output } = session
  const client = await session.client()
  // Both environments get the same flag, with the rules that keep the users of the first.
  const flags = given.map(({ path }) => path).filter(isUnderFlags)
  const kept = flags.length === 0 ? given : withUsersKept(request, await readCurrent(client, flags))
  const puts = plainPuts({ ...request, ops: kept })
  const moved = movedTo(prefix, puts)
  await requireLevel(client)
  const { clusterId, person } = await session.author()
  const versions = new GateVersions(
    {
      client,
      clusterId,
      withdraw: (change, why) => withdrawOutdated(session, client, change, why),
    },
    true,
  )
  const changes: object[] = []
  const result: Output['result'] = (value, lines) => {
    if (output.json) changes.push(value)
    else output.result(value, lines)
  }

  async function findOrPropose(ops: readonly Put[], first?: Hex16): Promise<Placed> {
    const waiting = await versions.list({ person, ops, base: [] }, openStates)
    const same = waiting.find((one) => writes(one, ops) && firstOf(one.opened.body) === first)
    const found = same?.change.changeId ?? (await findWriter(session, ops))
    const own = await versions.read(found ?? (await propose(ops, waiting, first)))
    const { changeId, revision, state, contentDigest } = own.change
    if (found !== undefined) {
      const json = {
        changeId,
        revision,
        state,
        contentDigest,
        shortCode: shortCode(contentDigest),
        repeated: true,
      }
      result(json, () => [`change ${changeId}  ${state}  (proposed before)`])
    }
    const rivals = await versions.rivalsOf(own, openStates)
    const isOlder = ({ askedIndex }: GateVersion): boolean => askedIndex < own.askedIndex
    const replaced = rivals.filter((one) => isOlder(one) && !goesOn(one))
    output.note((await versions.replace(replaced, changeId)).map(escapeLine))
    // The older one may have taken effect between the two lists.
    const ahead = [...rivals, ...waiting].find((one) => isOlder(one) && goesOn(one))
    return { changeId, behind: ahead?.change.changeId }
  }

  /** Returns the second change, which is a new one if the older version has made it stale. */
  async function awaitOlder(first: Hex16, { changeId, behind }: Placed): Promise<Hex16> {
    if (behind === undefined || session.isDryRun) return changeId
    const queue = { older: behind, own: changeId }
    const { older, own } = await waitBehind(session, versions, queue, waitMs)
    const { state } = own.change
    if (isOpen(own.change) || state === 'ACTIVE') {
      if (isOpen(older.change))
        output.note((await versions.replace([older], changeId)).map(escapeLine))
      return changeId
    }
    for (const one of [own, await versions.read(first)]) refuseReplaced(one)
    // A job must not propose over what people have decided meanwhile, such as an emergency or a rejection.
    if (state !== 'STALE' || older.change.activation === undefined) {
      const id = shortId(changeId)
      const message = `Change ${id} is ${state.toLowerCase()}, so it will not go live.`
      throw failure('NOT_ACTIVE', message, `See why: countersign show ${id}`, { changeId, state })
    }
    changes.pop()
    return (await findOrPropose(moved, first)).changeId
  }

  async function propose(
    ops: readonly Put[],
    waiting: readonly GateVersion[],
    first?: Hex16,
  ): Promise<Hex16> {
    const unused = randomBytes(16).toString('hex')
    const changeId = first === undefined ? unused : linkedId(unused, first)
    const dependsOn = first === undefined ? request.dependsOn : [first]
    if (first === undefined) await checkSecond(session, { ...request, ops: moved })
    const explained = await withCommits(session, request, ops)
    let author = await ratingAuthor(session)
    // The second change repeats the values of the first.
    const isEntered = first === undefined && request.isEntered === true
    const compose = (): Promise<ComposedChange> =>
      composeRoutine(client, { ...explained, ops, dependsOn, isEntered }, author, { changeId })
    const ownIndex = first === undefined ? Infinity : (await versions.read(first)).askedIndex
    // A pipeline withdraws first, or the risk report would name a conflict with what it replaces. A human may still say no.
    const outdated = waiting.filter(
      (one) => one.change.sponsor !== undefined && one.askedIndex < ownIndex && !goesOn(one),
    )
    if (outdated.length > 0 && (await wouldBeAccepted(session, await compose()))) {
      output.note((await versions.replace(outdated, changeId)).map(escapeLine))
      // An author remembers previews, and those have seen the conflict.
      author = await ratingAuthor(session)
    }
    await proposeChange({ ...session, output: { ...output, result } }, compose)
    return changeId
  }

  for (const ops of [puts, moved]) await refuseOlder(session, versions, person, ops)
  // This fails if the author may not read the second environment, before anything is proposed for the first.
  await findWriter(session, moved)
  const { changeId: first } = await findOrPropose(puts).catch((thrown: unknown) => {
    throw asDryRunEnd(thrown).followedBy([
      `A second change would set the same values under ${prefix}, and wait for this one.`,
    ])
  })
  const placed = await findOrPropose(moved, first)
  const queuedMs = performance.now()
  const second = await awaitOlder(first, placed)
  if (output.json) output.result({ ...changes[0], changes }, () => [])
  return [
    { changeId: first, of: 'change' },
    { changeId: second, of: 'change', spentMs: performance.now() - queuedMs },
  ]
}

function refuseReplaced({ change }: GateVersion): void {
  const changeId = replacementOf(change)
  if (changeId === undefined) return
  throw failure(
    'DEPLOYMENT_SUPERSEDED',
    `Change ${shortId(change.changeId)} was replaced by the newer change ${shortId(changeId)}.`,
    'Nothing is left to do, because the newer job takes over.',
    { changeId },
  )
}

/** The link to the first change, which does not exist yet, has no bearing on these. */
const ownRefusals: ReadonlySet<ErrorCode> = new Set([
  'AUTHOR_NOT_ALLOWED',
  'READERS_DIFFER',
  'SCHEMA_INVALID',
  'TICKET_REQUIRED',
])

/** Throws if the second change would be refused, before the first is signed. */
async function checkSecond(session: Session, request: ChangeRequest): Promise<void> {
  // Composing may need a touch of a hardware key.
  if ((await session.signer()).signer.description !== undefined) return
  const client = await session.client()
  const author = await ratingAuthor(session)
  const composed = await composeRoutine(client, request, author).catch(ignoreFailure)
  // A standing approval that nearly covers it may ask for the link.
  if (composed === undefined || composed.remarks.length > 0) return
  const refusal = refusalIn(await foresee(session, composed))
  if (refusal === undefined || !ownRefusals.has(refusal.code)) return
  session.output.note('Nothing was signed, because the second change would be refused.')
  throw refusal
}

async function wouldBeAccepted(session: Session, { message }: ComposedChange): Promise<boolean> {
  const { signer } = await session.signer()
  const preview = await previewMessage(await session.client(), message, signer).catch(
    () => undefined,
  )
  return preview !== undefined && preview.result.kind !== 'refused'
}

/** Adds the commits between the current image tag and the new one to the reason, and the new one's ancestors. */
async function withCommits(
  session: Session,
  request: ChangeRequest,
  puts: readonly Put[],
): Promise<ChangeRequest> {
  const title = titleOf(request)
  if (title === undefined) return request
  let commits: readonly string[] = []
  for (const { path, value } of puts.slice(0, tagsSearchedMax)) {
    const entry = (await readCurrent(await session.client(), [path])).entries.get(path)
    if (entry) commits = await commitLinesOfTags(valueOf(entry.content), value, session.environment)
    if (commits.length > 0) break
  }
  const lines = [...commits, ...(await ancestorLines(puts, session.environment))]
  if (lines.length === 0) return request
  return { ...request, title, reason: [request.reason ?? [], lines].flat().join('\n') }
}

function plainPuts({ ops, emergency, replaces, lasts, rollback }: ChangeRequest): readonly Put[] {
  const instead = 'Leave out --then, and propose for each environment by itself.'
  if ((emergency ?? replaces ?? lasts ?? rollback?.ops) !== undefined) {
    throw usage(
      '--then does not go with --emergency, --replace, --for or a rollback plan with values.',
      instead,
    )
  }
  if (ops.length === 0 || ops.length > limits.opsMax) {
    throw usage(
      `--then takes 1 to ${limits.opsMax} values.`,
      'Write --set /staging/shop/TAG=v2 --then /prod/.',
    )
  }
  const puts = ops.filter((op) => 'value' in op)
  if (puts.length < ops.length)
    throw usage('--then carries neither secrets nor deletions.', instead)
  return puts.toSorted((a, b) => (a.path < b.path ? -1 : 1))
}

/** The prefix replaces as many leading segments as it has. */
function movedTo(given: string, puts: readonly Put[]): readonly Put[] {
  const to = given.endsWith('/') ? given : `${given}/`
  const from = `${(puts[0]?.path ?? '').split('/', to.split('/').length - 1).join('/')}/`
  const example = 'Write --set /staging/shop/TAG=v2 --then /prod/.'
  if (!isPath(to.slice(0, -1))) throw usage(`--then ${given}: this is not a prefix.`, example)
  if (from === to || !puts.every(({ path }) => path.startsWith(from))) {
    throw usage(`All paths must lie under one other prefix, which ${to} replaces.`, example)
  }
  if ([from, to].some((one) => isSystemPath(one) || one.startsWith(deploymentsPrefix))) {
    throw usage(
      '`propose --then` is for settings.',
      'For a digest or a release, use `countersign gate --then`.',
    )
  }
  return puts.map((op) => ({ ...op, path: to + op.path.slice(from.length) }))
}

function writes({ opened }: GateVersion, puts: readonly Put[]): boolean {
  const textOf = (ops: readonly ProposedOp[]): string =>
    canonicalText(ops.map((op) => ('value' in op ? [op.value] : [])))
  return opened.missing.length === 0 && textOf(requestOf(opened, false).ops) === textOf(puts)
}

/** Returns the change that has set all these values, if they are in force. */
async function findWriter(session: Session, puts: readonly Put[]): Promise<Hex16 | undefined> {
  const { entries } = await readCurrent(
    await session.client(),
    puts.map(({ path }) => path),
  )
  const writers = puts.map(({ path, value }) => {
    const entry = entries.get(path)
    const now = entry && valueOf(entry.content)
    return now !== undefined && canonicalText(now) === canonicalText(value)
      ? entry?.changeId
      : undefined
  })
  return new Set(writers).size === 1 ? writers[0] : undefined
}

/**
 * Values that were proposed before the latest ones come from an old job that runs again, and those of an earlier commit from
 * a slow one. A human may mean to go back.
 */
async function refuseOlder(
  { environment }: Session,
  versions: GateVersions,
  person: string,
  ops: readonly Put[],
): Promise<void> {
  const all = await versions.list({ person, ops, base: [] })
  const newest = all.find(
    ({ change }) => isOpen(change) || (change.state === 'ACTIVE' && change.sponsor !== undefined),
  )
  if (newest === undefined || writes(newest, ops)) return
  const { changeId, title, sponsor } = newest.change
  const isRerun = all.slice(all.indexOf(newest)).some((one) => writes(one, ops))
  if (!isRerun && (sponsor === undefined || !(await namesEarlierCommit(ops, newest, environment))))
    return
  throw failure(
    'DEPLOYMENT_SUPERSEDED',
    isRerun
      ? `These values were proposed before, and change ${shortId(changeId)} has newer ones: "${title}".`
      : `Change ${shortId(changeId)} has the values of a later commit: "${title}".`,
    'To go back on purpose, propose them for each environment by itself, without --then.',
    { changeId },
  )
}
