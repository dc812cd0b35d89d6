/** The wording of the access that a change gives. No single document shows it, since it follows from several. */
import type { ReadWidening, Widening } from '../../../core/approval/access.js'
import { everyLogin, everyMember } from '../../../core/approval/read-rights.js'
import { isRedaction } from '../../../core/approval/redaction.js'
import { hiddenText } from '../restrictions.js'
import { listed } from '../../wording/index.js'

const wordsFor = new Map([
  [everyMember, 'all members'],
  [everyLogin, 'people who log in'],
])

/** Returns one sentence for each restriction and set of paths, and one for each service's secrets. */
export function describeWidenings(widenings: readonly Widening[]): readonly string[] {
  const alike = new Map<string, readonly [ReadWidening, string[]]>()
  const secrets: string[] = []
  for (const one of widenings) {
    if (one.kind === 'open') {
      const { who, globs } = one
      secrets.push(
        globs.length === 0
          ? `The holder of the new identity of ${who} can open what is sealed for it from now on.`
          : `Imports will seal the secrets under ${listed(globs)} for ${who} too.`,
      )
      continue
    }
    const key = [one.restriction, one.isByKey, one.who === null, ...one.globs].join()
    const entry = alike.get(key) ?? [one, []]
    if (one.who !== null) entry[1].push(wordsFor.get(one.who) ?? one.who)
    alike.set(key, entry)
  }
  return [...[...alike.values()].map(([one, people]) => readersText(one, people)), ...secrets]
}

function readersText(
  { restriction, globs, isByKey }: ReadWidening,
  people: readonly string[],
): string {
  const path = `/sys/readers/${restriction}`
  if (people.length === 0) return `${path} will no longer restrict all of ${hiddenText(globs)}.`
  const who = isByKey ? `the holder of the new key of ${listed(people, 'or')}` : listed(people)
  if (isRedaction({ paths: globs }))
    return `This lets ${who} read the redacted ${hiddenText(globs)}.`
  return `This lets ${who} read what ${path} restricts under ${listed(globs)}.`
}
