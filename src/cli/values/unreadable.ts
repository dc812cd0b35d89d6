import { overlapsSome } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { readRestrictions } from '../../client/changes/index.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'

/**
 * Warns of the globs under a prefix that the caller may not read, and returns them. A list omits their values in
 * silence, but a node refuses to get a restricted path whether or not it exists.
 */
export async function warnOfUnreadable(
  session: Session,
  prefix: string,
  read: { readonly local?: boolean } = {},
): Promise<readonly string[]> {
  const client = await session.client()
  const under = `${prefix.replace(/\/$/, '')}/**`
  const globs = (await readRestrictions(client, read)).flatMap((list) =>
    list.paths.filter((glob) => overlapsSome([{ ...list, paths: [glob] }], under)),
  )
  const refused: string[] = []
  for (const glob of new Set(globs)) {
    if (!(await mayRead(session, glob.replace(/\*+/g, 'x'), read))) refused.push(glob)
  }
  if (refused.length > 0) {
    session.output.warn(
      `values at ${escapeLine(refused.join(', '))} are left out, because you may not read them. Use --as with a reader from \`countersign list /sys/readers/\`.`,
    )
  }
  return refused
}

export async function mayRead(
  session: Session,
  path: string,
  read: { readonly local?: boolean },
): Promise<boolean> {
  try {
    await (await session.client()).get(path, read)
  } catch (thrown) {
    const { code } = CountersignError.from(thrown)
    if (code === 'TOKEN_NEEDED' || code === 'NOT_A_READER') return false
    if (code !== 'UNKNOWN_PATH') throw thrown
  }
  return true
}
