import { isOpen, type Hex16, type Path, type ProposeBody } from '../../../core/approval/index.js'
import { ignoring } from '../../../base/failures.js'
import { mapInGroups } from '../../../base/map-in-groups.js'
import { shortId } from '../../../base/short-id.js'
import type { ChangeView } from '../../../domain/queries/index.js'
import { approvedBy, deploymentAt, shortDigest } from '../../../domain/deployments/index.js'
import {
  objectionIn,
  revocationIn,
  setsPath,
  withReason,
  type Objection,
} from '../../../domain/changes/index.js'
import type { ChangesQuery, CountersignClient, ReadOptions } from '../types.js'
import { Reasons } from './reasons.js'

/** The fields of a listed change that gRPC and HTTP have in common. */
interface Listed {
  readonly changeId: Hex16
  readonly activatedIndex?: number | null
}

export interface ObjectionSource extends Pick<CountersignClient, 'getChange' | 'history'> {
  listChanges(query: ChangesQuery): Promise<{ readonly value: readonly Listed[] }>
}

/** How many of the newest vetoes, other changes and writes are read for each deployment. */
const readMax = 10
/** Concurrent calls are limited, because a node limits them per caller. */
const pathsAtOnce = 4

/**
 * Returns earlier rejections and revocations of the deployments that this proposal would approve, as the node reports
 * them. The author cannot be relied on to mention them. Returns none once the change needs no approval or ratification.
 */
export async function earlierObjections(
  source: ObjectionSource,
  change: Pick<ChangeView, 'state' | 'review'>,
  body: Pick<ProposeBody, 'ops' | 'changeId' | 'clusterId'>,
  read: Pick<ReadOptions, 'local'> = {},
): Promise<readonly Objection[]> {
  if (!isOpen(change) && (change.review?.seats.length ?? 0) === 0) return []
  const wanted = body.ops.flatMap(({ action, path }) => {
    const key = action === 'put' ? deploymentAt(path) : null
    return key === null ? [] : [{ path, name: `${shortDigest(key.digest)} for ${key.target}` }]
  })
  const reasons = new Reasons(source, body.clusterId, read)
  const found = await mapInGroups(
    wanted,
    async ({ path, name }) => {
      const objections = await objectionsAt({ source, reasons }, path, body, read)
      return objections.map((each) => ({ ...each, text: `${name}: ${each.text}` }))
    },
    pathsAtOnce,
  )
  return found.flat()
}

async function objectionsAt(
  { source, reasons }: { readonly source: ObjectionSource; readonly reasons: Reasons },
  path: Path,
  own: Pick<ProposeBody, 'changeId' | 'clusterId'>,
  read: Pick<ReadOptions, 'local'>,
): Promise<readonly Objection[]> {
  const query = { ...read, prefix: path, limit: readMax }
  // Vetoed changes are queried separately, so that many newer proposals cannot hide them.
  const { value: vetoed } = await source.listChanges({ ...query, states: ['REJECTED'] })
  const { value: latest } = await source.listChanges(query)
  const { value: writes } = await source.history(path, { ...read, limit: readMax })
  const others = [...vetoed, ...latest].filter(
    ({ changeId, activatedIndex }) => changeId !== own.changeId && activatedIndex == null,
  )
  const objections: Objection[] = []
  for (const write of writes.filter((each) => approvedBy(each) === null)) {
    const revocation = revocationIn(write)
    objections.push({
      ...revocation,
      text: withReason(revocation.text, await reasons.ofWrite(write)),
    })
  }
  for (const changeId of new Set(others.map((each) => each.changeId))) {
    // Below feature level 11 one person can make a change too large to read. That must not block approvals.
    const found = await source.getChange(changeId, read).catch(ignoring('TOO_LARGE'))
    if (found === undefined) {
      const text = `Change ${shortId(changeId)} is too large to read. It may have been rejected.`
      objections.push({ kind: 'rejected', changeId, text })
      continue
    }
    const { value: change } = found
    const objection = objectionIn(change)
    if (objection?.kind === 'rejected' && setsPath(change, own.clusterId, path)) {
      objections.push(objection)
    }
  }
  return objections
}
