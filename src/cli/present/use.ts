/** Says what it means that a proposal uses a standing approval. */
import type { ProposeBody } from '../../core/approval/index.js'
import { isChoice, type NamedStanding } from '../../client/changes/index.js'
import { flagSentencesOf } from '../../domain/review/index.js'
import { stageText } from '../../domain/rollouts/words/index.js'
import type { ShownDiff } from '../../domain/differences/index.js'
import { arrivalTexts } from '../../domain/changes/index.js'
import type { PreviewView } from '../../domain/queries/index.js'
import type { Detail } from '../output.js'
import type { Style } from '../terminal-text.js'
import { contentLine } from './content.js'
import { sentenceLines } from './diff-rows.js'
import { writtenLines } from './diff.js'

export function useLines(
  use: NamedStanding | undefined,
  { stages = [] }: ProposeBody,
  preview: Pick<PreviewView, 'arrival'> | undefined,
): string[] {
  if (use === undefined) return []
  if (!isChoice(use)) return ['It needs one human to approve it, unless its risk asks for more.']
  const [first] = stages
  return [
    'This is active as soon as you sign. Nobody else reviews it.',
    ...(first === undefined
      ? arrivalTexts(preview)
      : [`It goes out in stages, first to ${stageText(first)}.`]),
  ]
}

/** Shows the writes of a choice that does not wait for the proof of the old values. */
export function hurriedLines(diff: readonly ShownDiff[], style: Style, detail: Detail): string[] {
  return diff.flatMap((item) => {
    const [head = '', ...value] = writtenLines([item], style)
    const ofFlag = flagSentencesOf(item)
    if (ofFlag !== undefined)
      return [
        head,
        ...sentenceLines(ofFlag, style, detail),
        '    The old value is as the node reports it.',
      ]
    const was = item.before === undefined ? 'not set' : contentLine(item.before)
    return [head, ...value, `    was ${was}, says the node`]
  })
}
