import type { SchemaFile } from '../../domain/formats/index.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'

const shownMax = 20

/** Tells the author what nodes will not check, and what was left out of the file. */
export function remarkOnSchema(
  { output }: Session,
  { unchecked, shortened, remarks }: SchemaFile,
): void {
  for (const remark of remarks) output.note(escapeLine(remark))
  for (const { keyword, place, count, why } of unchecked.slice(0, shownMax)) {
    const others = count === 1 ? '' : ` and ${count - 1} more`
    output.warn(escapeLine(`"${keyword}" is not checked (in ${place}${others}): ${why}`))
  }
  if (unchecked.length > shownMax) {
    const more = unchecked.length - shownMax
    output.warn(`${more} more keywords are not checked; schema check --json lists all of them`)
  }
  if (shortened === undefined) return
  output.note(
    `To fit a change, the schema is shortened from ${shortened.fromBytes} to ${shortened.toBytes} bytes: ` +
      'it keeps every rule, but no descriptions, `default` keywords or unused definitions.',
  )
}
