/** `diff` with prefixes: how the values of two environments differ. */
import { isPath } from '../../approval/index.js'
import { badInput } from '../../base/failures.js'
import { compareEnvironments, environmentsOf, readPolicies } from '../../client/changes/index.js'
import { maskSecrets } from '../../client/import/index.js'
import { diffLines, namesOf } from '../present/diff.js'
import { plainJson } from '../present/plain-json.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'

/** Nobody reads more, and searching 100,000 values for secrets takes many seconds. */
const shownMax = 1000

/** Without `other`, the rules name the other side. */
export async function diffEnvironments(
  session: Session,
  first: string,
  other?: string,
): Promise<void> {
  const { output } = session
  const [one, two] = [prefixOf(first), other === undefined ? undefined : prefixOf(other)]
  const client = await session.client()
  const { from, to } =
    two === undefined ? environmentsOf(await readPolicies(client), one) : { to: one, from: two }
  output.progress('reading both sides ...')
  const { differences, same, sealed, revision } = await compareEnvironments(client, { from, to })
  const shown = maskSecrets(output.json ? differences : differences.slice(0, shownMax))
  const total = differences.length + same
  if (total + sealed.length === 0) output.warn('neither side has values that you may read')
  output.result({ to, from, revision, same, differences: plainJson(shown), sealed }, () => [
    output.style.dim(
      `"-" is the value under ${escapeLine(to)}, "+" the one under ${escapeLine(from)}`,
    ),
    ...diffLines(shown, output.style),
    ...(sealed.length === 0 ? [] : [`sealed, so not compared: ${namesOf(sealed)}`]),
    `${differences.length} of ${total} paths differ`,
    ...(shown.length < differences.length
      ? [`Only the first ${shownMax} are shown. Name narrower prefixes, or add --json.`]
      : []),
  ])
}

function prefixOf(text: string): string {
  const prefix = text.endsWith('/') ? text : `${text}/`
  if (isPath(prefix.slice(0, -1))) return prefix
  throw badInput(`"${text}" is not a prefix.`, 'A prefix looks like /prod/ or /staging/shop/.')
}
