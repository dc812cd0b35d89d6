/** Keeps one mistake from being reported, and scored, by two families of rules. */
import { severities, type Finding } from '../subject.js'

/** These rules speak about the same property of a value as the rules of this folder. */
const overlapping =
  /^values\.(range|unit|address)$|^quantity\.relation$|^security\.(wider-network|\w+-off)$/

/** Returns `earlier`, and those of `own` that say more about their field. */
export function withoutRepeats(
  earlier: readonly Finding[],
  own: readonly Finding[],
): readonly Finding[] {
  const said = new Map<string, number>()
  for (const finding of earlier.filter(({ ruleId }) => overlapping.test(ruleId))) {
    said.set(fieldOf(finding), Math.max(rankOf(finding), said.get(fieldOf(finding)) ?? 0))
  }
  return [
    ...earlier,
    ...own.filter((finding) => rankOf(finding) > (said.get(fieldOf(finding)) ?? -1)),
  ]
}

const rankOf = ({ severity }: Finding): number => severities.indexOf(severity)

/** A message about a member of a value starts with its place. */
const fieldOf = ({ path = '', message }: Finding): string =>
  `${path} ${/^\S+(?=: )/.exec(message)?.[0] ?? ''}`
