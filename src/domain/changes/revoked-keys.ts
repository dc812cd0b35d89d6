import type { ChangeView } from '../queries/index.js'
import { escapeLine } from '../wording/index.js'

/** Warns that the change may come from a thief. An earlier revision counts too, because a later one may keep its content. */
export function revokedKeyText({ revokedSigners = [] }: ChangeView): string | undefined {
  if (revokedSigners.length === 0) return undefined
  const people = revokedSigners.map(escapeLine).join(' and ')
  return `This change was proposed or revised with a key of ${people} that is now revoked. The key may have been stolen: ask ${people} whether the change is theirs.`
}
