import type { Command } from 'commander'
import { shortId } from '../../base/short-id.js'
import {
  deploymentsPrefix,
  releaseRows,
  shortCommit,
  shortDigest,
  type RecordedDeployment,
} from '../../domain/deployments/index.js'
import { table } from '../columns.js'
import type { OpenSession } from '../command-module.js'
import { readTarget } from './artifact.js'
import { hotfixLines } from './hotfix-advice.js'
import { runningJson, runningLines, runningUnder, unreportedNote } from './running.js'
import { readRecord } from '../../tasks/pipeline-gate/read-record.js'
import { countOption } from '../shared-options.js'
import { escapeLine, type Style } from '../terminal-text.js'
import { timeText } from '../../base/time-text.js'
import { Reasons } from '../../client/changes/index.js'
import {
  currentAmong,
  emergencyText,
  overtakenWarning,
  overtakerName,
  type Emergency,
  type MarkedDeployment,
  type MarkedReleases,
} from '../../domain/deployments/words/index.js'
import { groupWaiting, linkedPlace } from '../../domain/promotions/index.js'
import { withReason } from '../../domain/changes/index.js'
import type { ChangeSummary } from '../../domain/queries/index.js'
import type { Session } from '../session.js'

interface Options {
  readonly active?: true
  readonly limit: number
  readonly local?: true
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument('[target]', 'only this target and those under it, e.g. prod')
    .option('--active', 'only approvals that hold now')
    .option('--limit <count>', 'show at most this many, newest first', countOption, 50)
    .option('--local', 'read from any node, without the leader; may be out of date')
    .action(async (target: string | undefined, { active, limit, local }: Options) => {
      const session = open()
      const { output } = session
      const under = target === undefined ? '' : `${readTarget(target.replace(/\/$/, ''))}/`
      const client = await session.client()
      const { deployments, releases, waiting, revision } = await readRecord(client, {
        prefix: `${deploymentsPrefix}${under}`,
        limit,
        onlyActive: active === true,
        local: local === true,
      })
      const named = waiting.map(({ changeId, title }) => ({ changeId, title }))
      // The approvals are still worth showing if a node is too old or too busy to list the services.
      const list = await client.listServices({ local: local === true }).catch(() => undefined)
      const running = list === undefined ? [] : runningUnder(list.value, under)
      const result = { deployments, releases, waiting: named, revision }
      output.result(
        { ...result, running: list === undefined ? null : runningJson(running) },
        () => [
          ...releaseLines(releases),
          ...(deployments.length === 0
            ? [
                `No deployment ${active === true ? 'is' : 'was ever'} approved${under && ` for ${under.slice(0, -1)}`}.`,
              ]
            : table(
                head,
                deployments.map((each) => rowOf(each, deployments, output.style)),
              )),
          runningLines(running, output.style),
        ],
      )
      const targets = [...releases, ...deployments].map((one) => one.target)
      if (!output.json)
        output.note(
          list === undefined
            ? 'The node has not said what runs. To see why: countersign services'
            : unreportedNote(running, targets),
        )
      if (!output.json && currentAmong(deployments).overtaken.length > 0)
        output.note(overtakenWarning)
      if (!output.json) await noteRevocations(session, deployments, local === true)
      if (deployments.length === limit) output.note('There may be more: raise --limit.')
      output.note(groupWaiting(waiting).map(waitingLine))
      if (!output.json) output.note(await hotfixLines(session, waiting.length > 0))
    })
}

/** Each of two linked changes keeps its id, because a hotfix copies only one. */
function waitingLine(linked: readonly ChangeSummary[]): string {
  const parts = linked.map(
    (one, at) =>
      `${shortId(one.changeId)} ${at === 0 ? ` ${one.title}` : `for ${linkedPlace(one)}`}`,
  )
  return escapeLine(`Waiting: ${parts.join(', then ')}`)
}

async function noteRevocations(
  { client, cluster, output }: Session,
  deployments: readonly RecordedDeployment[],
  local: boolean,
): Promise<void> {
  const reasons = new Reasons(await client(), (await cluster()).clusterId, { local })
  for (const { state, ended, changeId, digest, target } of deployments) {
    if (state !== 'revoked' || ended === null) continue
    const { reason, rollbackReason } = await reasons.ofChange(ended.changeId)
    const why = ended.changeId === changeId ? rollbackReason : reason
    if (why === undefined) continue
    output.note(escapeLine(withReason(`${shortDigest(digest)} for ${target} was revoked.`, why)))
  }
}

function releaseLines(releases: readonly MarkedReleases[]): string[] {
  if (releases.length === 0) return []
  const rows = releaseRows(releases).map((row) => [
    escapeLine(row.target),
    row.which,
    shortDigest(row.digest),
    escapeLine(shortCommit(row.source.commit ?? '-')),
    timeText(row.at),
    escapeLine(row.approvers.join(', ')),
    escapeLine(shortId(row.changeId)),
    row.state + emergencyMark(row.emergency),
  ])
  const titles = ['TARGET', 'RELEASE', 'DIGEST', 'COMMIT', 'SINCE', 'BY', 'CHANGE', 'STATE']
  return [...table(titles, rows), '']
}

const head = [
  'TOOK EFFECT',
  'TARGET',
  'ARTIFACT',
  'DIGEST',
  'PROPOSED BY',
  'APPROVED BY',
  'CHANGE',
  'STATE',
]

function rowOf(
  deployment: MarkedDeployment,
  known: readonly MarkedDeployment[],
  style: Style,
): string[] {
  const { at, target, artifact, digest, author, approvers, changeId } = deployment
  return [
    timeText(at),
    target,
    escapeLine(artifact),
    shortDigest(digest),
    escapeLine(author ?? '(rollback)'),
    escapeLine(approvers.join(', ')),
    escapeLine(shortId(changeId)),
    stateText(deployment, known, style) + emergencyMark(deployment.emergency),
  ]
}

function emergencyMark(emergency: Emergency): string {
  return emergency === null ? '' : `, ${emergencyText(emergency)}`
}

function stateText(
  deployment: MarkedDeployment,
  known: readonly MarkedDeployment[],
  style: Style,
): string {
  const { state, ended, overtakenBy } = deployment
  if (ended === null && overtakenBy !== undefined) {
    const name = overtakerName(deployment, known) ?? 'another version'
    return style.yellow(escapeLine(`${state}, but overtaken by ${shortId(overtakenBy)} (${name})`))
  }
  if (ended === null) return style.green(state)
  const by = ended.by.length === 0 ? '' : ` by ${escapeLine(ended.by.join(', '))}`
  return `${(state === 'revoked' ? style.red : style.dim)(state)} ${timeText(ended.at)}${by}`
}
