/** An author who gives no title expects the change at once, and may not know of emergencies. */
import { checkAuthorByRules, effectiveRules, isSystemPath } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { ignoreFailure, withAdvice } from '../../base/failures.js'
import type { ChangeRequest } from '../../client/changes/index.js'
import { compareCodeUnits } from '../../core/signing/index.js'
import { readGovernance } from '../../client/changes/governed-documents.js'
import type { Session } from '../session.js'

/** Rethrows. Advice to add a title also names `--emergency`, if a rule lets the author propose one. */
export async function throwWithEmergencyHint(
  session: Session,
  request: ChangeRequest,
  thrown: unknown,
): Promise<never> {
  if (!(thrown instanceof CountersignError) || request.emergency === true) throw thrown
  const { next, missingOption } = thrown.details
  // A freeze may stop emergencies too.
  if (typeof next !== 'string' || missingOption !== 'title' || thrown.code === 'FROZEN')
    throw thrown
  if ((await allowsEmergency(session, request).catch(ignoreFailure)) !== true) throw thrown
  throw withAdvice(
    thrown,
    `${next} If it cannot wait for the usual approvals, add --emergency --reason "...".`,
  )
}

async function allowsEmergency(session: Session, { ops }: ChangeRequest): Promise<boolean> {
  const paths = ops.map(({ path }) => path).sort(compareCodeUnits)
  if (paths.some(isSystemPath)) return false
  const { genesis } = await session.cluster()
  const { governed } = await readGovernance(await session.client(), genesis)
  const author = governed.person((await session.author()).person)
  if (author?.kind !== 'human') return false
  const rules = effectiveRules(governed, { kind: 'emergency', paths })
  return checkAuthorByRules({ rules, paths, author, governed }) === null
}
