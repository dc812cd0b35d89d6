import type { Command } from 'commander'
import { pushAll } from '../../base/lists.js'
import { shortId } from '../../base/short-id.js'
import { plainWords } from '../../domain/wording/index.js'
import type { HealingView } from '../../domain/queries/index.js'
import type { OpenSession } from '../command-module.js'
import { plainJson } from '../present/plain-json.js'
import { table } from '../columns.js'
import { escapeLine, flatLines, type Style } from '../terminal-text.js'
import { distanceText } from '../../base/time-text.js'

export function define(command: Command, open: OpenSession): void {
  command
    .option('--local', 'read from any node, without a majority; may be out of date')
    .action(async ({ local }: { readonly local?: true }) => {
      const { output, client, environment } = open()
      const read = await (await client()).getHealing({ local: local === true })
      const { value: healing, revision } = read
      output.result({ healing: plainJson(healing), revision }, () =>
        healingLines(healing, { style: output.style, nowMs: environment.wallMs() }),
      )
      if (healing.autopilot !== undefined) return
      output.note(
        'No autopilot is set, so unhealthy nodes are not isolated or replaced.',
        'To propose one (see docs/reference/detectors.md#autopilot-for-unhealthy-nodes):',
        '  countersign propose --as alice --set-file /sys/cluster/autopilot=autopilot.yaml',
      )
    })
}

type Episode = HealingView['episodes'][number]

function healingLines(
  healing: HealingView,
  { style, nowMs }: { readonly style: Style; readonly nowMs: number },
): readonly string[] {
  const { isolated, standbys, episodes, experience } = healing
  const lines = [...autopilotLines(healing, style), '']
  if (isolated.length === 0) lines.push(style.green('No node is isolated.'))
  else {
    const rows = isolated.map(({ node, at, by, reason, replaceableAt }) => [
      escapeLine(node),
      distanceText(at, nowMs),
      by,
      replaceableAt === undefined || standbys.length === 0
        ? '-'
        : distanceText(replaceableAt, nowMs),
      escapeLine(plainWords(reason)),
    ])
    pushAll(lines, table(['ISOLATED', 'SINCE', 'BY', 'REPLACED', 'REASON'], rows))
  }
  const past = episodes.filter(({ node }) => !isolated.some((one) => one.node === node))
  if (past.length > 0) {
    const rows = past.map((episode) => [
      escapeLine(episode.node),
      actionText(episode),
      distanceText(episode.at, nowMs),
      episode.outcome ?? '-',
    ])
    pushAll(lines, ['', ...table(['NODE', 'PAST ACTION', 'WHEN', 'OUTCOME'], rows)])
  }
  if (experience.length > 0) {
    const rows = experience.map(({ action, symptom, worked, failed, held: blocked }) => [
      action,
      escapeLine(symptom),
      String(worked),
      String(failed),
      blocked === undefined ? style.green('yes') : style.yellow(blockedText[blocked]),
    ])
    pushAll(lines, ['', ...table(['ACTION', 'SYMPTOM', 'WORKED', 'FAILED', 'AUTOMATIC'], rows)])
  }
  return lines
}

const blockedText = {
  failed: 'no: it failed; approve the autopilot again to allow it',
  unproved: 'no: it has not worked often enough yet',
} as const

function autopilotLines(healing: HealingView, style: Style): readonly string[] {
  const { autopilot, isAutomationOn, standbys, voters } = healing
  if (autopilot === undefined) return [`autopilot: ${style.yellow('not set')}`]
  const { document, changeId } = autopilot
  const state = isAutomationOn ? style.green('on') : style.yellow('off (all automation is off)')
  const lines = document.by.map(({ count, group }) => `${count} of ${escapeLine(group)}`)
  const ready = standbys.length === 0 ? style.yellow('none') : standbys.map(escapeLine).join(', ')
  const others = document.standby.filter((id) => !standbys.includes(id) && !voters.includes(id))
  return flatLines([
    `autopilot: ${state}, set by change ${shortId(changeId)}`,
    `must agree: ${lines.join(', or ')}`,
    `standby for a voter that is silent for ${escapeLine(document.after)}: ${ready}`,
    others.length > 0 && [
      `${style.yellow('not usable as standby')}: ${others.map(escapeLine).join(', ')}`,
      '  A standby must be a learner (countersign node list) and not isolated.',
      '  It can be used only once, until the autopilot is approved again.',
    ],
  ])
}

function actionText({ action, symptoms, standby = '' }: Episode): string {
  if (action === 'replace') return `replaced by ${escapeLine(standby)}`
  const why = symptoms.map(escapeLine).join(', ')
  return why === '' ? 'isolated' : `isolated for ${why}`
}
