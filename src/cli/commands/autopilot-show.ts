import type { Command } from 'commander'
import type { HealingView } from '../../state-machine/index.js'
import type { OpenSession } from '../command-module.js'
import { plainJson } from '../present/plain-json.js'
import { table } from '../columns.js'
import { escapeLine, type Style } from '../terminal-text.js'
import { distanceText } from '../time.js'

export function define(command: Command, open: OpenSession): void {
  command
    .option('--local', 'answer from whichever node is asked; may be old')
    .action(async ({ local }: { readonly local?: true }) => {
      const { output, client, environment } = open()
      const read = await (await client()).getHealing({ local: local === true })
      const { value: healing, revision } = read
      output.result({ healing: plainJson(healing), revision }, () =>
        healingLines(healing, { style: output.style, nowMs: environment.wallMs() }),
      )
      if (healing.autopilot !== undefined) return
      output.note(
        'People have set no autopilot: nodes neither isolate nor replace a sick one. To propose one (docs/rollback.md):',
        '  countersign propose --as alice --set-file /sys/cluster/autopilot=autopilot.yaml',
      )
    })
}

type Episode = HealingView['episodes'][number]

/** Sick nodes for people: what nodes may do by themselves, who is isolated, and what has helped. */
export function healingLines(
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
      escapeLine(reason),
    ])
    lines.push(...table(['ISOLATED', 'SINCE', 'BY', 'REPLACED', 'WHY'], rows))
  }
  const past = episodes.filter(({ node }) => !isolated.some((one) => one.node === node))
  if (past.length > 0) {
    const rows = past.map((episode) => [
      escapeLine(episode.node),
      deedText(episode),
      distanceText(episode.at, nowMs),
      episode.outcome ?? '-',
    ])
    lines.push('', ...table(['BEFORE', 'WHAT WAS DONE', 'WHEN', 'OUTCOME'], rows))
  }
  if (experience.length > 0) {
    const rows = experience.map(({ action, symptom, worked, failed, held }) => [
      action,
      escapeLine(symptom),
      String(worked),
      String(failed),
      held === undefined ? style.green('yes') : style.yellow(heldText[held]),
    ])
    lines.push('', ...table(['ACTION', 'SYMPTOM', 'WORKED', 'FAILED', 'BY ITSELF'], rows))
  }
  return lines
}

const heldText = {
  failed: 'no: it failed, and people have not set the autopilot since',
  unproved: 'no: it has not proved itself yet',
} as const

function autopilotLines(healing: HealingView, style: Style): readonly string[] {
  const { autopilot, isAutomationOn, standbys } = healing
  if (autopilot === undefined) return [`autopilot: ${style.yellow('not set')}`]
  const { document, changeId } = autopilot
  const state = isAutomationOn ? style.green('on') : style.yellow('off, as all automation is')
  const lines = document.by.map(({ count, group }) => `${String(count)} of ${escapeLine(group)}`)
  const ready = standbys.length === 0 ? style.yellow('nobody') : standbys.map(escapeLine).join(', ')
  const others = document.standby.filter((id) => !standbys.includes(id))
  return [
    `autopilot: ${state}, by the change ${changeId.slice(0, 8)}`,
    `who has to agree: ${lines.join(', or ')}`,
    `a voter that is silent for ${escapeLine(document.after)} is replaced by: ${ready}`,
    ...(others.length === 0
      ? []
      : [
          `${style.yellow('cannot stand by')}: ${others.map(escapeLine).join(', ')}. Each has to be a learner ` +
            '(countersign node list) that is not isolated and has not taken a place since people set the autopilot.',
        ]),
  ]
}

function deedText({ action, symptoms, standby = '' }: Episode): string {
  if (action === 'replace') return `replaced by ${escapeLine(standby)}`
  const why = symptoms.map(escapeLine).join(', ')
  return why === '' ? 'isolated' : `isolated for ${why}`
}
