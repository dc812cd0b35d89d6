import type { Command } from 'commander'
import { failure } from '../../base/failures.js'
import { pushAll } from '../../base/lists.js'
import { shortId } from '../../base/short-id.js'
import type { AuditLogStatusView, CountersignClient, StatusView } from '../../client/api/index.js'
import {
  canLoseText,
  compareStates,
  differentBuildsLines,
  evaluateCluster,
  groupByBuild,
  lastBackupText,
  ongoingIncidentsIn,
} from '../../domain/cluster-health/index.js'
import { shownCounts } from '../../domain/changes/index.js'
import type { OpenSession } from '../command-module.js'
import type { CountersignError } from '../../base/errors.js'
import type { Session } from '../session.js'
import { table } from '../columns.js'
import { askEach, type NodeAnswer } from '../nodes/ask-every-node.js'
import { leftKeysIfKnown, leftKeysLines } from '../nodes/end-keys.js'
import { escapeLine, type Style } from '../terminal-text.js'
import { failureJson } from '../output.js'
import { lagText, promotionText, roleText, verdictLines } from '../present/node-health.js'
import { badMetricsOf } from '../incidents/bad-metrics.js'
import { ratificationText } from '../present/state.js'
import { rolloutText } from '../present/rollout.js'
import { readServicesStatus, servicesLine, troubleJson, troubleLines } from './trouble.js'
import { readHolds, readStages, stageLines } from './stages.js'
import type { Adoption } from '../../domain/rollouts/index.js'
import { anonymousLogAccess } from '../audit/trust.js'
import { openLogWarning, restrictionsIfKnown } from './open-log.js'
import { plainJson } from '../present/plain-json.js'
import { distanceText, timeText } from '../../base/time-text.js'
import { lackedLines, lackedTexts, readLackedDefaults } from './lacked-defaults.js'
import { raiseLines, raiseOffer } from './raise.js'
import { standingListLines } from '../present/standing-state.js'
import { standingIfKnown } from '../../client/changes/index.js'
import type { Readers } from '../../core/approval/index.js'

const checkExitCodes = { healthy: 0, degraded: 1, unavailable: 8 } as const

export function define(command: Command, open: OpenSession): void {
  command.option('--check', 'exit with 1 if the cluster is degraded, and 8 if it is unavailable')
  command.action(async ({ check }: { readonly check?: true }) => {
    const session = open()
    const { output, client: connect, environment, eachNodeMs, clusterIfThere } = session
    const client = await connect()
    output.progress('asking every node ...')
    const { answers, restrictions } = await askNodes(session, client)
    const known = answers.flatMap(({ answer }) => answer ?? [])
    const failed = answers.find(({ error }) => error !== undefined && error.code !== 'UNREACHABLE')
    if (known.length === 0 && failed?.error !== undefined) throw failed.error
    if (known.length === 0) {
      throw failure(
        'UNREACHABLE',
        `None of the ${answers.length} nodes answers: ${client.addresses.join(', ')}.`,
        startNodes,
      )
    }
    const { nodes = [], genesis } = (await clusterIfThere()) ?? {}
    const names = new Map(nodes.map(({ client, id }) => [client, id]))
    const addresses = answers.filter(({ answer }) => answer).map(({ address }) => address)
    const badSignals = await badMetricsOf(client, addresses, eachNodeMs)
    const mayRaise = known.every(({ featureLevel }) => featureLevel < raiseOffer.to)
    const answering = nodes.filter((node) => addresses.includes(node.client))
    const warning = restrictions?.length
      ? await openLogWarning(answering, eachNodeMs, anonymousLogAccess(session))
      : null
    const isExample = known.some(({ maintenance }) => maintenance?.isExample)
    // A caller who may not read the rules still gets the rest.
    const lacks =
      genesis === undefined || restrictions === undefined || isExample
        ? []
        : await readLackedDefaults(client, genesis, { local: true, deadlineMs: eachNodeMs }).then(
            lackedTexts,
            () => [],
          )
    if (warning !== null) output.warn(escapeLine(warning))
    const verdict = evaluateCluster(answers.map(({ answer }) => answer ?? null))
    if (check) session.exitCode = checkExitCodes[verdict.state]
    const builds = groupByBuild(
      known
        .filter(({ removed }) => !removed)
        .map(({ nodeId: id, version, commit = null }) => ({ id, version, commit })),
    )
    const [buildsHeading, ...buildLines] = differentBuildsLines(builds)
    const ongoingIncidents = ongoingIncidentsIn(known)
    const hasLeader = verdict.state !== 'unavailable'
    const standing = await standingIfKnown(client, { local: !hasLeader, deadlineMs: eachNodeMs })
    const { approvals = [], temporary = [] } = standing ?? {}
    const services = await readServicesStatus(session, {
      clusterId: known[0]?.clusterId ?? '',
      incidents: ongoingIncidents,
      notes: verdict.notes,
      approvals,
      hasLeader,
    })
    const { trouble } = services
    const rollouts = newestOf(known)?.rollouts ?? []
    const [stages, holds] = await Promise.all([
      readStages(client, rollouts, { local: !hasLeader }),
      readHolds(client, rollouts, { local: !hasLeader, deadlineMs: eachNodeMs }),
    ])
    const left = hasLeader ? await leftKeysIfKnown(session, known) : undefined
    output.result(
      {
        verdict,
        nodes: answers.map(({ address, answer: status, error }) => ({
          address,
          ...(status !== undefined && { status: plainJson(status) }),
          ...(error !== undefined && { error: failureJson(error) }),
        })),
        agreement: compareStates(known),
        builds,
        ...(badSignals.length > 0 && { badSignals }),
        ...(ongoingIncidents.length > 0 && { ongoingIncidents }),
        ...(approvals.length > 0 && { standingApprovals: plainJson(approvals) }),
        ...(temporary.length > 0 && { temporaryChanges: plainJson(temporary) }),
        ...(stages.length > 0 && { adoptions: stages }),
        ...(trouble.length > 0 && { trouble: trouble.map(troubleJson) }),
        ...(left && { leftKeys: left.keys.map(({ person, keyId }) => ({ person, keyId })) }),
        ...(mayRaise && { raise: raiseOffer }),
        ...(lacks.length > 0 && { lacks }),
      },
      () => [
        // Without a leader, nobody can help a service before the nodes work again.
        hasLeader && trouble.map((one) => troubleLines(one, session)),
        ...verdictLines(verdict, output.style),
        verdict.canLose !== undefined && canLoseText(verdict.canLose),
        '',
        !hasLeader && trouble.map((one) => troubleLines(one, session)),
        ...humanLines(answers, names, {
          style: output.style,
          nowMs: environment.wallMs(),
          stages,
          holds,
          // Where there is trouble, its steps say which rollback would help.
          offersRollback: hasLeader && trouble.length === 0,
        }),
        servicesLine(services),
        verdict.lastBackup !== undefined &&
          `last backup: ${escapeLine(lastBackupText(verdict.lastBackup))}`,
        ...(standing === undefined
          ? ['The standing approvals and temporary changes could not be read.']
          : standingListLines(standing, { style: output.style, nowMs: environment.wallMs() })),
        ...(left ? leftKeysLines(left, session) : []),
        ...(buildsHeading === undefined ? [] : ['', output.style.yellow(buildsHeading)]),
        ...buildLines.map((line) => `  ${line}`),
        mayRaise && raiseLines,
        lackedLines(lacks, mayRaise),
      ],
    )
  })
}

/** A private cluster gives its status to anybody, but without titles. Only the refused read of its restrictions opens the key. */
async function askNodes(
  session: Session,
  client: CountersignClient,
): Promise<{
  readonly answers: readonly NodeAnswer<StatusView>[]
  readonly restrictions?: readonly Readers[] | undefined
}> {
  const { eachNodeMs } = session
  const ask = (at: string): Promise<StatusView> => client.status(at, { deadlineMs: eachNodeMs })
  const person = session.person()
  const answers = await askEach(client, ask)
  if (answers.every(({ answer }) => answer === undefined)) return { answers }
  const restrictions = await restrictionsIfKnown(client, eachNodeMs)
  if (session.person() === person) return { answers, restrictions }
  const again = answers.map(async (one) =>
    one.answer ? { ...one, answer: await ask(one.address).catch(() => one.answer) } : one,
  )
  return { answers: await Promise.all(again), restrictions }
}

const startNodes =
  'Start each node on its machine with `countersign node --config <folder>/node.json`, or all nodes on this machine with `countersign up`. If they are running, check the addresses.'

function failureWord(error: CountersignError | undefined): string {
  return error === undefined || error.code === 'UNREACHABLE' ? 'no answer' : error.code
}

interface Shown {
  readonly style: Style
  readonly nowMs: number
  readonly offersRollback: boolean
  readonly stages: readonly Adoption[]
  readonly holds: Awaited<ReturnType<typeof readHolds>>
}

const newestOf = (known: readonly StatusView[]): StatusView | undefined =>
  known.toSorted((a, b) => b.appliedIndex - a.appliedIndex)[0]

/** `names` has the node of each address, for those that do not answer. */
function humanLines(
  answers: readonly NodeAnswer<StatusView>[],
  names: ReadonlyMap<string, string>,
  { style, nowMs, offersRollback, stages, holds }: Shown,
): string[] {
  const known = answers.flatMap(({ answer }) => answer ?? [])
  const first = newestOf(known)
  const leader = known.find(({ role }) => role === 'leader')
  const lag = new Map(leader?.peers.map((peer) => [peer.nodeId, lagText(peer)]))
  const rows = answers.map(({ address, answer: status, error }) =>
    status === undefined
      ? [
          style.red(escapeLine(names.get(address) ?? '?')),
          escapeLine(address),
          style.red(failureWord(error)),
        ]
      : [
          escapeLine(status.nodeId),
          escapeLine(address),
          roleText(status, style),
          memberText(first, status.nodeId),
          String(status.term),
          String(status.appliedIndex),
          status.role === 'leader' || status.removed ? '-' : (lag.get(status.nodeId) ?? '?'),
          status.ready ? style.green('yes') : style.yellow('no'),
          escapeLine(shortId(status.stateDigest)),
        ],
  )
  const lines = table(
    ['NODE', 'ADDRESS', 'ROLE', 'MEMBER', 'TERM', 'APPLIED', 'LAG', 'READY', 'STATE'],
    rows,
  )
  pushAll(
    lines,
    unlistedLines(first, known, names).map((line) => style.yellow(line)),
  )
  if (first !== undefined) {
    const counts = Object.entries(shownCounts(first)).filter(([, count]) => count > 0)
    lines.push(
      '',
      `cluster "${escapeLine(first.clusterName)}" ${escapeLine(first.clusterId.slice(0, 16))}..., feature level ${first.featureLevel}, log time ${timeText(first.logTime)}`,
      `changes: ${counts.length === 0 ? 'none' : counts.map(([state, count]) => `${count} ${escapeLine(state)}`).join(', ')}; refused attempts: ${first.refusals}`,
    )
    if (first.auditLog !== null) lines.push(auditLogLine(first.auditLog))
    const acknowledged = first.noiseAcknowledged ? ', all acknowledged' : ''
    if (first.noise > 0) lines.push(`ignored entries in the log: ${first.noise}${acknowledged}`)
  }
  for (const { changeId, title, ...review } of first?.unratified ?? []) {
    const name = `emergency ${shortId(changeId)} "${escapeLine(title)}"`
    lines.push(`${name} ${ratificationText(review, { style, nowMs })}`)
  }
  for (const { changeId, title, ...rollout } of first?.rollouts ?? []) {
    const name = `change ${shortId(changeId)} "${escapeLine(title)}"`
    lines.push(`${name} ${rolloutText(rollout, { style, nowMs })}`)
    const adoption = stages.find((one) => one.changeId === changeId)
    pushAll(lines, stageLines(adoption, holds.get(changeId) ?? [], style))
    if (offersRollback) lines.push(`  If it does harm: countersign rollback ${shortId(changeId)}`)
  }
  for (const peer of leader?.peers ?? []) {
    const lacks = promotionText(peer)
    if (lacks !== null)
      lines.push(style.yellow(`${escapeLine(peer.nodeId)} is not a voter yet: ${lacks}`))
  }
  return lines
}

/** Names the members that were not asked because their addresses could not be learned. */
function unlistedLines(
  newest: StatusView | undefined,
  known: readonly StatusView[],
  names: ReadonlyMap<string, string>,
): readonly string[] {
  if (newest === undefined || names.size === 0) return []
  const listed = new Set([...names.values(), ...known.map(({ nodeId }) => nodeId)])
  const missing = newest.members.map(({ nodeId }) => nodeId).filter((id) => !listed.has(id))
  if (missing.length === 0) return []
  return [
    '',
    `Members that your cluster.json lacks, and that were not asked: ${missing.map(escapeLine).join(', ')}`,
    '  They are listed by themselves once they answer here. If they have other addresses here, edit cluster.json.',
  ]
}

function auditLogLine({ size, certifiedSize, certifiedAgeMs }: AuditLogStatusView): string {
  const certified =
    certifiedSize === 0
      ? 'none certified yet'
      : `certified up to ${certifiedSize}, cosigned ${distanceText(0, certifiedAgeMs)}`
  return `audit log: ${size} leaves, ${certified}`
}

/** Returns the node's role in the configuration of `newest`, the node with the highest applied index. */
function memberText(newest: StatusView | undefined, id: string): string {
  const role = newest?.members.find(({ nodeId }) => nodeId === id)?.role ?? 'none'
  const rounds = newest?.peers.find(({ nodeId }) => nodeId === id)?.catchUpRounds ?? 0
  return rounds === 0 || role !== 'learner' ? role : `learner, round ${rounds}`
}
