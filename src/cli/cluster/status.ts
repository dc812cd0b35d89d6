import type { Command } from 'commander'
import { features, hasFeature, noiseAcknowledgedPath } from '../../approval/index.js'
import { shortId } from '../../base/short-id.js'
import type { AuditLogStatusView, StatusView } from '../../client/index.js'
import { plainWords } from '../../client/review/index.js'
import type { OpenSession } from '../command-module.js'
import { CountersignError } from '../../base/errors.js'
import { table } from '../columns.js'
import { escapeLine, type Style } from '../terminal-text.js'
import { failureJson } from '../output.js'
import {
  healthText,
  identityLines,
  lagText,
  noLeaderText,
  promotionText,
  roleText,
} from '../present/node-health.js'
import { badSignalLine, badSignalsOf } from '../incidents/bad-signals.js'
import { ratificationText } from '../present/state.js'
import { rolloutText } from '../present/rollout.js'
import { openLogWarning } from './open-log.js'
import { plainJson } from '../present/plain-json.js'
import { distanceText, timeText } from '../../base/time-text.js'
import { findLevelGains, levelGainLines } from './level-gains.js'

interface Answer {
  readonly address: string
  readonly status?: StatusView
  readonly error?: CountersignError
}

export function define(command: Command, open: OpenSession): void {
  command.action(async () => {
    const { output, client: connect, environment, eachNodeMs, clusterIfThere } = open()
    const client = await connect()
    output.progress('asking every node ...')
    const answers = await Promise.all(
      client.addresses.map(async (address): Promise<Answer> => {
        try {
          return { address, status: await client.status(address, { deadlineMs: eachNodeMs }) }
        } catch (thrown) {
          return { address, error: CountersignError.from(thrown) }
        }
      }),
    )
    const reached = answers.filter((answer) => answer.status !== undefined)
    const failed = answers.find(({ error }) => error !== undefined && error.code !== 'UNREACHABLE')
    if (reached.length === 0 && failed?.error !== undefined) throw failed.error
    if (reached.length === 0) {
      throw new CountersignError(
        'UNREACHABLE',
        `None of the ${answers.length} nodes answers: ${client.addresses.join(', ')}.`,
        { details: { next: startNodes } },
      )
    }
    const names = new Map((await clusterIfThere())?.nodes.map(({ client, id }) => [client, id]))
    const addresses = reached.map(({ address }) => address)
    const badSignals = await badSignalsOf(client, addresses, eachNodeMs)
    const raise = findLevelGains(
      Math.max(...reached.map(({ status }) => status?.featureLevel ?? 0)),
    )
    const { nodes = [] } = (await clusterIfThere()) ?? {}
    const answering = nodes.filter((node) => addresses.includes(node.client))
    const warning = await openLogWarning(client, answering, eachNodeMs)
    if (warning !== null) output.warn(escapeLine(warning))
    output.result(
      {
        nodes: answers.map(({ address, status, error }) => ({
          address,
          ...(status !== undefined && { status: plainJson(status) }),
          ...(error !== undefined && { error: failureJson(error) }),
        })),
        agreement: agreement(reached.flatMap(({ status }) => status ?? [])),
        ...(badSignals.length > 0 && { badSignals }),
        ...(raise && { raise }),
      },
      () => [
        ...humanLines(answers, names, output.style, environment.wallMs()),
        ...badSignals.map((bad) => output.style.red(badSignalLine(bad, environment.wallMs()))),
        ...(raise ? levelGainLines(raise) : []),
      ],
    )
  })
}

const startNodes =
  'Start each node on its machine with `countersign node --config <folder>/node.json`, or all nodes on this machine with `countersign up`. If they are running, check the addresses.'

function failureWord(error: CountersignError | undefined): string {
  return error === undefined || error.code === 'UNREACHABLE' ? 'no answer' : error.code
}

/** `names` has the node of each address, for those that do not answer. */
function humanLines(
  answers: readonly Answer[],
  names: ReadonlyMap<string, string>,
  style: Style,
  nowMs: number,
): string[] {
  const known = answers.flatMap(({ status }) => status ?? [])
  const first = [...known].sort((a, b) => b.appliedIndex - a.appliedIndex)[0]
  const leader = known.find(({ role }) => role === 'leader')
  const lag = new Map(leader?.peers.map((peer) => [peer.nodeId, lagText(peer)]))
  const rows = answers.map(({ address, status, error }) =>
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
  lines.push(...unlistedLines(first, known, names).map((line) => style.yellow(line)))
  if (first !== undefined) {
    const counts = Object.entries(first.changesByState).filter(([, count]) => count > 0)
    lines.push(
      '',
      `cluster "${escapeLine(first.clusterName)}" ${escapeLine(first.clusterId.slice(0, 16))}..., feature level ${first.featureLevel}, log time ${timeText(first.logTime)}`,
      `changes: ${counts.length === 0 ? 'none' : counts.map(([state, count]) => `${count} ${escapeLine(state)}`).join(', ')}; refused attempts: ${first.refusals}`,
    )
    if (first.auditLog !== null) lines.push(auditLogLine(first.auditLog))
    lines.push(...noiseLines(first, style))
  }
  for (const { changeId, title, ...review } of first?.unratified ?? []) {
    const name = `emergency ${shortId(changeId)} "${escapeLine(title)}"`
    lines.push(`${name} ${ratificationText(review, { style, nowMs })}`)
  }
  for (const { changeId, title, ...rollout } of first?.rollouts ?? []) {
    const name = `change ${shortId(changeId)} "${escapeLine(title)}"`
    lines.push(`${name} ${rolloutText(rollout, { style, nowMs })}`)
  }
  for (const health of (leader ?? first)?.health ?? []) {
    const text = healthText(health, { leads: health.nodeId === leader?.nodeId, nowMs })
    if (text !== null) lines.push(style.yellow(text))
  }
  for (const id of first?.isolated ?? []) {
    const next = 'See `countersign autopilot show`.'
    lines.push(style.yellow(`${escapeLine(id)} is isolated and serves no clients. ${next}`))
  }
  lines.push(...misplacedLines(known).map((line) => style.yellow(line)))
  for (const problem of certificateProblems(answers)) lines.push(style.yellow(escapeLine(problem)))
  for (const line of identityLines(known)) lines.push(style.red(line))
  const heldBack = leader?.timeHeldBack ?? null
  if (heldBack !== null)
    lines.push(style.yellow(`log time has stopped: ${escapeLine(plainWords(heldBack))}`))
  const clockProblem = (leader ?? first)?.clockProblem ?? null
  if (clockProblem !== null) lines.push(style.yellow(escapeLine(clockProblem)))
  for (const peer of leader?.peers ?? []) {
    const lacks = promotionText(peer)
    if (lacks !== null)
      lines.push(style.yellow(`${escapeLine(peer.nodeId)} is not a voter yet: ${lacks}`))
  }
  if (leader === undefined) {
    lines.push(style.yellow(noLeaderText(answers.map(({ status }) => status ?? null))))
  }
  const differing = new Set(known.flatMap(({ auditLog }) => auditLog?.differing ?? []))
  for (const id of differing) {
    const what = `${escapeLine(id)} has a different audit log from the other nodes (DIVERGED)`
    lines.push(
      style.red(what),
      '  Either it was altered, or the others run on older copies of their disks.',
      '  Delete nothing. See docs/runbook.md#a-node-has-diverged',
    )
  }
  if (agreement(known) === 'differs') {
    lines.push(style.red('nodes at the same index have DIFFERENT states: stop and investigate'))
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

function noiseLines(status: StatusView, style: Style): readonly string[] {
  const { noise, lastNoiseIndex, noiseAcknowledged, featureLevel } = status
  if (noise === 0) return []
  if (noiseAcknowledged) return [`ignored entries in the log: ${noise}, all acknowledged`]
  const set = `${noiseAcknowledgedPath}=${lastNoiseIndex}`
  return [
    style.red(`forged entries in the log: ${noise}. A leader may have been tampered with.`),
    '  They had no effect. See docs/runbook.md#forged-entries-in-the-log',
    !hasFeature(featureLevel, 'safeguards')
      ? `  To acknowledge them, first raise the cluster to feature level ${features.safeguards}.`
      : `  Once you know why: countersign propose --set ${set} --title WHY`,
  ]
}

/** Reports moved nodes. Such a node knows only its old address, but the peers that it dials see the new one. */
function misplacedLines(known: readonly StatusView[]): readonly string[] {
  const all = known.flatMap(({ misplaced }) => misplaced)
  const ids = [...new Set(all.map(({ nodeId }) => nodeId))]
  return ids.flatMap((id) => {
    const found = all.filter(({ nodeId }) => nodeId === id)
    const one = found.find(({ from }) => from !== null) ?? found[0]
    if (one === undefined) return []
    const to = one.from === null ? 'HOST' : escapeLine(one.from)
    const next = `countersign node move ${escapeLine(id)} --to ${to}`
    return [
      `${escapeLine(id)} is not reachable at ${escapeLine(one.address)}. If it has moved: ${next}`,
    ]
  })
}

/** Lists each problem once. A node's report about its own certificate overrides what its peers have seen. */
function certificateProblems(answers: readonly Answer[]): readonly string[] {
  const known = answers.flatMap(({ status }) => status ?? [])
  const speaking = new Set(known.map(({ nodeId }) => nodeId))
  const found = known.flatMap(({ nodeId, certificates }) =>
    certificates.filter(({ name }) => name === nodeId || !speaking.has(name)),
  )
  return [...new Set(found.flatMap(({ problem }) => problem ?? []))]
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

/** Nodes at an equal applied index must hold an equal state. */
function agreement(known: readonly StatusView[]): 'agrees' | 'differs' | 'not comparable' {
  const byIndex = new Map<number, Set<string>>()
  for (const { appliedIndex, stateDigest } of known) {
    byIndex.set(appliedIndex, (byIndex.get(appliedIndex) ?? new Set()).add(stateDigest))
  }
  if ([...byIndex.values()].some((digests) => digests.size > 1)) return 'differs'
  return known.length > 1 && byIndex.size < known.length ? 'agrees' : 'not comparable'
}
