/** `propose --safe-defaults` (docs/operating/founding.md#safe-defaults). */
import { badInput, usage } from '../../base/failures.js'
import type { ChangeRequest } from '../../client/changes/index.js'
import { asJson } from '../../core/signing/index.js'
import { readLackedDefaults } from '../cluster/lacked-defaults.js'
import type { Session } from '../session.js'
import { privacyOp, proposeRestricting } from './propose-private.js'
import type { Awaited } from './wait.js'
import { requireLevel } from '../../client/api/internal.js'
import { features } from '../../core/approval/index.js'

export async function proposeSafeDefaults(
  session: Session,
  request: ChangeRequest,
): Promise<readonly Awaited[]> {
  if (request.ops.length > 0)
    throw usage('--safe-defaults alters no value.', 'Propose the values as a change of their own.')
  const client = await session.client()
  await requireLevel(client, features.impliedReporters)
  const { isPublic, policies } = await readLackedDefaults(client, (await session.cluster()).genesis)
  const ops = [
    ...policies.map(
      ({ name, document }) =>
        ({ action: 'put', path: `/sys/policies/${name}`, value: asJson(document) }) as const,
    ),
    ...(isPublic ? [await privacyOp(client)] : []),
  ]
  if (ops.length === 0)
    throw badInput('This cluster has the safe defaults already.', 'Nothing was proposed.')
  return proposeRestricting(session, {
    ...request,
    title: request.title ?? 'Adopt the safe defaults',
    ops,
  })
}
