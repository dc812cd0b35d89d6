/** Says what it means that a proposal uses a standing approval. */
import type { ProposeBody } from '../../approval/index.js'
import { isChoice, type NamedStanding } from '../../client/changes/index.js'
import { stageText, type ShownDiff } from '../../client/review/index.js'
import type { Style } from '../terminal-text.js'
import { contentLine } from './content.js'
import { writtenLines } from './diff.js'

export function useLines(use: NamedStanding | undefined, { stages = [] }: ProposeBody): string[] {
  if (use === undefined) return []
  if (!isChoice(use)) return ['It needs one human to approve it, unless its risk asks for more.']
  const [first] = stages
  const whom = first === undefined ? 'for all units' : `first for ${stageText(first)}`
  return [`This takes effect at once, ${whom}. Nobody else reviews it.`]
}

/** Shows the writes of a choice that does not wait for the proof of the old values. */
export function hurriedLines(diff: readonly ShownDiff[], style: Style): string[] {
  return diff.flatMap((item) => [
    ...writtenLines([item], style),
    `    was ${item.before === undefined ? 'not set' : contentLine(item.before)}, says the node`,
  ])
}
