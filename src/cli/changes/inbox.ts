/** `countersign inbox`, which is `changes --waiting`. The node ranks the changes, as it does for the page. */
import { membersOf, textOf } from '../../base/unknown-json.js'
import { tryParseJson } from '../../base/parse-json.js'
import type { Command } from 'commander'
import { isSystemPath } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { ignoreFailure, usage } from '../../base/failures.js'
import { pushAll } from '../../base/lists.js'
import { shortId } from '../../base/short-id.js'
import { distanceText } from '../../base/time-text.js'
import {
  invitationLimits,
  addCommand,
  asksText,
  groupRequests,
  togetherText,
  type JoinRequestRow,
} from '../../client/api/invitations/index.js'
import { groupLinked, linkedTitle } from '../../domain/promotions/index.js'
import { onlyAlarms, rolloutAdvice, rolloutCommand } from '../../domain/rollbacks/index.js'
import type { RolloutNeed, WaitingListed } from '../../domain/queries/index.js'
import type { OpenSession } from '../command-module.js'
import { hasCluster, knownClusters } from '../known-clusters.js'
import { changeRowLines } from '../present/change-rows.js'
import { plainJson } from '../present/plain-json.js'
import type { Session } from '../session.js'
import { countOption } from '../shared-options.js'
import { findDueFor } from '../standing/due.js'
import { escapeLine, type Style } from '../terminal-text.js'
import { trialMarks } from '../present/trials.js'

export interface ListOptions {
  readonly limit: number
  readonly local?: true
}

/** A node sends no more in one answer. */
const rowsMax = 1000

export function addListOptions(command: Command): Command {
  return command
    .option('--limit <count>', 'show at most this many', countOption, 50)
    .option('--local', 'read from any node, without the leader; may be out of date')
}

export function define(command: Command, open: OpenSession): void {
  addListOptions(command).action((options: ListOptions) => showWaiting(open(), options))
}

export async function showWaiting(session: Session, options: ListOptions): Promise<void> {
  const clusters = knownClusters(session.environment)
  if (clusters.length < 2 || isAboutOneCluster(session)) return showWaitingIn(session, options)
  // Imported lazily, because most people have one cluster.
  const { reportEachCluster } = await import('../each-cluster.js')
  return reportEachCluster(session, clusters, (own) => showWaitingIn(own, options))
}

/** In a cluster's folder, a script that reads the JSON must not get another form once its user has joined a second one. */
function isAboutOneCluster({ found, isFolderNamed, options, output }: Session): boolean {
  if (isFolderNamed || (options.address ?? options.via) !== undefined) return true
  const { directory, listed } = found()
  return hasCluster(directory) && (listed === undefined || output.json)
}

async function showWaitingIn(session: Session, { limit, local }: ListOptions): Promise<void> {
  const { output, environment, dirOption } = session
  const person = await personOf(session, local === true)
  const client = await session.client()
  const query = { person, limit: Math.min(limit, rowsMax), local: local === true }
  const [{ value, revision }, requests, toRenew] = await Promise.all([
    client.listWaiting(query),
    waitingRequests(session, person),
    findDueFor(session, person, local === true),
  ])
  const { changes, count, others, pendingKeys, rollouts = [] } = value
  const commanded = rollouts.map((one) => ({
    ...one,
    command: rolloutCommand(one.needs, one.changeId),
  }))
  const entries: WaitingListed[] = []
  for (const group of output.json ? [] : groupLinked(changes))
    pushAll(entries, await entriesOf(session, group, local === true))
  const { style } = output
  const nowMs = environment.wallMs()
  output.result(
    {
      person,
      changes: plainJson(changes),
      rollouts: plainJson(commanded),
      count,
      others,
      pendingKeys,
      requests: requests.flat(),
      ...(toRenew.length > 0 && { standingApprovals: plainJson(toRenew.map(({ view }) => view)) }),
      revision,
    },
    () => [
      ...changeRowLines(
        session,
        ['CHANGE', 'TO DO', 'DUE', 'AUTHOR'],
        [...rollouts, ...entries].map((change) => ({
          ...change,
          cells: [
            shortId(change.changeId),
            style.bold(verbs[change.needs]),
            'isUrgent' in change ? dueText(change, nowMs, style) : '-',
            escapeLine(change.author),
          ],
        })),
      ),
      ...rollouts.map(
        ({ needs, changeId }) =>
          `${shortId(changeId)} ${situations[needs]}. ${rolloutAdvice(needs, changeId)}${dirOption}`,
      ),
      ...changes.flatMap((change) => markLines(change, style)),
      ...requestLines(requests, style, dirOption),
      ...toRenew.map(({ text }) => style.yellow(text)),
    ],
  )
  const name = escapeLine(person)
  const toApprove = entries.filter(({ needs }) => needs === 'approval')
  output.note(
    count + rollouts.length + requests.length + toRenew.length === 0 &&
      `Nothing waits for ${name}.`,
    toRenew.some(({ isRenewable }) => isRenewable) &&
      `To propose the renewals: countersign allow --renew${dirOption}`,
    toApprove.length > 1 &&
      `To review them in one step: countersign approve ${selectionOf(toApprove)}${dirOption}`,
    count > changes.length && `${count - changes.length} more are less urgent.`,
    others !== 0 &&
      `${others === 1 ? '1 change waits' : `${others} changes wait`} for others: countersign changes --open${dirOption}`,
    pendingKeys.map(
      (keyId) =>
        `The new key ${shortId(keyId)} of ${name} cannot sign yet. Run \`countersign key ack\` where it is. If it is not yours, have it revoked.`,
    ),
  )
}

/** `--all` takes only routine changes, so others have to be named. */
function selectionOf(changes: readonly WaitingListed[]): string {
  const hasRoutine = changes.some(
    ({ kind, paths, rejectedBy, trials = [] }) =>
      kind !== 'emergency' &&
      rejectedBy.length === 0 &&
      !paths.some(isSystemPath) &&
      trials.every(({ state }) => state !== 'failed'),
  )
  return hasRoutine ? '--all' : changes.map(({ changeId }) => shortId(changeId)).join(' ')
}

/** The changes that a decision on the first one covers need no rows of their own. */
async function entriesOf(
  session: Session,
  group: readonly WaitingListed[],
  local: boolean,
): Promise<readonly WaitingListed[]> {
  const [first, second] = group
  if (!first || !second || group.some(({ needs }) => needs !== 'approval')) return group
  // Imported lazily, because most lists need no signed content.
  const { readRelated } = await import('./related.js')
  const related = await readRelated(session, first.changeId, { local, showsDiff: false }).catch(
    ignoreFailure,
  )
  if (related === undefined) return group
  const ids = related.covered.map(({ change }) => change.changeId)
  const covered = group.filter(({ changeId }) => ids.includes(changeId))
  const urgent = covered.find(({ isUrgent }) => isUrgent) ?? first
  return [
    { ...urgent, changeId: first.changeId, title: linkedTitle(covered) },
    ...group.filter((row) => !covered.includes(row)),
  ]
}

/** A named person needs no key, because the list is no secret. Otherwise it is the owner of the only key. */
async function personOf(session: Session, local: boolean): Promise<string> {
  const named =
    session.person() ??
    (session.options.key === undefined ? session.found().listed?.person : undefined)
  if (named === undefined) return (await session.signer()).person
  // A misspelt name must not look like an empty list.
  const client = await session.client()
  await client.get(`/sys/people/${named}`, { local }).catch((thrown: unknown) => {
    if (CountersignError.from(thrown).code !== 'UNKNOWN_PATH') throw thrown
    throw usage(`There is no person ${named} in this cluster.`, 'See `countersign people`.')
  })
  return named
}

const situations: Readonly<Record<RolloutNeed, string>> = {
  rollback: 'waits for its rollback',
  pause: 'has a request to pause',
  resume: 'is paused',
  waiver: 'lacks good reports of its replicas, which `show` explains',
}

const verbs: Readonly<Record<WaitingListed['needs'] | RolloutNeed, string>> = {
  rollback: 'roll back',
  pause: 'pause',
  resume: 'resume',
  waiver: 'pass stage',
  approval: 'approve',
  activation: 'activate',
  ratification: 'ratify',
  answer: 'answer',
  check: 'wait',
  time: 'wait',
}

const dueWords = {
  expires: ['expires', 'has expired'],
  reverts: ['rolls back', 'overdue'],
  alarms: ['due', 'overdue'],
  opens: ['can go live', 'can go live'],
  closes: ['window closes', 'window has closed'],
} as const

function dueText({ due, isUrgent, review }: WaitingListed, nowMs: number, style: Style): string {
  const mark = (text: string): string => (isUrgent ? style.red(`! ${text}`) : text)
  if (due === undefined) return isUrgent ? mark('emergency') : '-'
  const [ahead, past] = dueWords[onlyAlarms(review) ? 'alarms' : due.what]
  return mark(due.atMs <= nowMs ? past : `${ahead} ${distanceText(due.atMs, nowMs)}`)
}

function markLines(change: WaitingListed, style: Style): string[] {
  const { changeId, rejectedBy, askedBy } = change
  const names = (people: readonly string[]): string => people.map(escapeLine).join(', ')
  const marks = [
    ...trialMarks(change, style),
    ...(change.review?.isOverwritten === true
      ? [
          'was overwritten, so nothing will be rolled back; unless it is ratified, it raises an alarm',
        ]
      : []),
    ...(rejectedBy.length === 0 ? [] : [style.red(`rejected by ${names(rejectedBy)}`)]),
    ...(askedBy.length === 0 ? [] : [style.yellow(`unanswered question from ${names(askedBy)}`)]),
  ]
  return marks.length === 0 ? [] : [`${shortId(changeId)} ${marks.join('; ')}`]
}

/** A request to join. The inbox only points to it: the commands that propose verify it. */
type WaitingRequest = Omit<JoinRequestRow, 'signed' | 'login'> & {
  /** Set if the request comes from a login. */
  readonly email?: string
  /** The names of a service in all environments of its invitation. */
  readonly together?: readonly string[]
}

/** The requests that one change adds. */
type RequestGroup = readonly WaitingRequest[]

/** A node that does not answer leaves the list empty. */
async function waitingRequests(session: Session, person: string): Promise<readonly RequestGroup[]> {
  const client = await session.client()
  const rows = await client.mailbox
    .list(undefined, { person }, { deadlineMs: session.eachNodeMs })
    .catch(() => [])
  if (rows.length === 0) return []
  // Imported lazily, because most inboxes have no request.
  const { openedIn } = await import('../people/invited.js')
  const { loginRequestIn } = await import('../people/logged-in.js')
  const { clusterId } = await session.cluster()
  const loggedIn = rows.flatMap(({ json, inviter, isContested }) =>
    loginRequestIn(json, clusterId).map(({ person: id, shortCode, signed }) => {
      const asked = { adds: 'person', id, groups: [], ...claimsIn(signed.idToken) } as const
      return { ...asked, inviter, shortCode, isContested }
    }),
  )
  const opened = rows.flatMap((row) => openedIn(row.json).map((request) => ({ ...row, request })))
  const invited = groupRequests(opened, ({ request }) => request).map((group) =>
    group.map(({ inviter, isContested, request: { terms, shortCode, together } }) => {
      const { adds, id, groups, notAfter, program } = terms
      return {
        adds,
        id,
        groups,
        notAfter,
        inviter,
        shortCode,
        isContested,
        ...(program && { program }),
        ...(together && { together: together.map((one) => one.id) }),
      }
    }),
  )
  return [...invited, ...loggedIn.map((one) => [one])]
}

function claimsIn(idToken: string): { readonly email: string; readonly notAfter: number } {
  const payload = Buffer.from(idToken.split('.')[1] ?? '', 'base64url').toString()
  const { email, iat } = membersOf(tryParseJson(payload))
  return { email: textOf(email), notAfter: Number(iat) * 1000 + invitationLimits.lifeMsMax }
}

function requestLines(
  requests: readonly RequestGroup[],
  style: Style,
  dirOption: string,
): string[] {
  return requests.flatMap((group) => {
    const request = group.find((one) => one.isContested) ?? group[0]
    if (request === undefined) return []
    const { id, email, shortCode, isContested } = request
    if (email !== undefined) {
      const rival = isContested ? style.red(` Another request has the same id or address.`) : ''
      return [
        `${id} asks to join after a login as ${escapeLine(email)}, fingerprint ${shortCode}.${rival}`,
        `  ${addCommand(request, isContested)} --group GROUP${dirOption}`,
      ]
    }
    const together = togetherText(
      group.map((one) => one.id),
      request.together,
    )
    return [
      ...group.map(
        (one) =>
          `${one.id} ${escapeLine(asksText(one))}. Invited by ${escapeLine(one.inviter)}, fingerprint ${style.bold(one.shortCode)}`,
      ),
      ...(together === undefined ? [] : [`  ${together}`]),
      isContested
        ? style.red(
            `  Conflict: another request claims to be from ${id}. Ask them for their fingerprint.`,
          )
        : `  Compare ${group.length > 1 ? 'those fingerprints' : 'that fingerprint'} with them, then:`,
      `  ${addCommand(request, isContested)}${dirOption}`,
    ]
  })
}
