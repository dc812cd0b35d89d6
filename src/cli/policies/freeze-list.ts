import type { Command } from 'commander'
import type { OpenSession } from '../command-module.js'
import { table } from '../columns.js'
import { escapeLine } from '../terminal-text.js'
import { momentText } from '../../domain/formats/index.js'
import { distanceText } from '../../base/time-text.js'
import { readFreezes, type NamedFreeze } from '../../client/changes/governed-documents.js'

export function define(command: Command, open: OpenSession): void {
  command
    .option('--all', 'also list freezes that are over')
    .action(async (options: { readonly all?: true }) => {
      const session = open()
      const { output, environment } = session
      const nowMs = environment.wallMs()
      const every = await readFreezes(await session.client())
      const shown = every.filter(({ until }) => options.all === true || until > nowMs)
      output.result(
        { freezes: shown.map((freeze) => ({ ...freeze, state: stateOf(freeze, nowMs) })) },
        () => (shown.length === 0 ? ['Nothing is frozen.'] : rowsOf(shown, nowMs)),
      )
    })
}

function stateOf({ from, until }: NamedFreeze, nowMs: number): 'planned' | 'active' | 'over' {
  if (nowMs < from) return 'planned'
  return nowMs < until ? 'active' : 'over'
}

function rowsOf(freezes: readonly NamedFreeze[], nowMs: number): readonly string[] {
  return table(
    ['FREEZE', 'STATE', 'FROM', 'UNTIL', 'PATHS', 'REASON'],
    freezes.map((freeze) => [
      escapeLine(freeze.id),
      stateOf(freeze, nowMs),
      momentText(freeze.from),
      `${momentText(freeze.until)} (${distanceText(freeze.until, nowMs)})`,
      freeze.paths.map(escapeLine).join(' '),
      escapeLine(freeze.reason),
    ]),
  )
}
