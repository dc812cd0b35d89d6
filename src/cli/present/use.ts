/** Says what it means that a proposal uses a standing approval. */
import type { ProposeBody } from '../../approval/index.js'
import { isChoice, type NamedStanding } from '../../client/changes/index.js'
import { stageText } from '../../client/review/index.js'

export function useLines(use: NamedStanding | undefined, { stages = [] }: ProposeBody): string[] {
  if (use === undefined) return []
  if (!isChoice(use)) return ['It needs one human to approve it, unless its risk asks for more.']
  const [first] = stages
  const whom = first === undefined ? 'for all units' : `first for ${stageText(first)}`
  return [`This takes effect at once, ${whom}. Nobody else reviews it.`]
}
