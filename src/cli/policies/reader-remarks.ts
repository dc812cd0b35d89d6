import { listOf, membersOf, textOf } from '../../base/unknown-json.js'
import type { ProposedOp } from '../../client/api/index.js'
import { readGovernance } from '../../client/changes/governed-documents.js'
import { missingGroupAdvice } from '../people/missing-group.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'

/** The nodes accept any group in a reader list, so a typo would lock its readers out. */
export async function warnOfUnknownReaders(
  { client, cluster, output }: Session,
  ops: readonly ProposedOp[],
): Promise<void> {
  const named = ops.flatMap((op) =>
    op.path.startsWith('/sys/readers/') && 'value' in op
      ? listOf(membersOf(op.value)['groups']).map((name) => textOf(name))
      : [],
  )
  if (named.length === 0) return
  const { governed, groups } = await readGovernance(await client(), (await cluster()).genesis)
  for (const name of new Set(named)) {
    if (governed.group(name) !== undefined) continue
    const advice = missingGroupAdvice(name, groups, ['PERSON...'])
    output.warn(escapeLine(`there is no group ${name}, so it lets nobody read. ${advice}`))
  }
}
