/** Advice on a rule whose group is missing. Every command loads this file, so it needs no package. */
import type { Refusal } from '../../base/errors.js'
import { formText } from '../../base/refusals/approval-texts.js'
import { readText } from '../../base/refusals/read-texts.js'
import { shellWord } from '../terminal-text.js'

export const createGroupText = (name: string, members: readonly string[]): string =>
  `To create it: countersign person groups ${[...members, '--create', shellWord(name)].join(' ')}`

/** Returns undefined if the rule was refused for something else. */
export function adviceOnGroup(
  { code, message }: Pick<Refusal, 'code' | 'message'>,
  advise = (name: string): string =>
    `\`countersign people\` lists the groups. ${createGroupText(name, ['PERSON...'])}`,
): string | undefined {
  const name = readText(`{at} ${formText.templates.unknownGroup}{rest}`, message)?.['group']
  if (name === undefined) return undefined
  if (code === 'WOULD_STRAND_QUORUM') {
    return `Before you delete ${name}, take it out of that rule. Start with \`countersign policy show\`.`
  }
  return advise(name)
}
