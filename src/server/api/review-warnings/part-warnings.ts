/** Warns of what has happened since a retirement or a rename was proposed: replicas have started, or a part has ended. */
import {
  documentIn,
  documentPutBy,
  isOpen,
  isSystemPath,
  partOf,
  serviceScopeOf,
  type ProposeBody,
} from '../../../core/approval/index.js'
import { filterInSteps } from '../../../base/lists-in-steps.js'
import { shortId } from '../../../base/short-id.js'
import type { Steps } from '../../../base/steps.js'
import { counted } from '../../../base/wording.js'
import { Reach, type KnownReplica } from '../../../domain/rollouts/index.js'
import type { ConfigReads, ReplicasPort } from '../../node/ports/index.js'

export function* warnOfPart(
  now: () => ConfigReads,
  port: Pick<ReplicasPort, 'units'>,
  body: ProposeBody,
): Steps<readonly string[]> {
  const ended = partOf(body.changeId)?.all.find((id) => {
    const part = now().outline(id)
    return !part || !(isOpen(part) || part.state === 'ACTIVE')
  })
  const isCutOff = cutOffBy(now, body)
  const { length: count } = yield* filterInSteps(
    yield* port.units(),
    (replica) => isRunning(replica) && isCutOff(replica),
  )
  const when =
    body.activate === 'manual'
      ? 'Stop the old replicas before you activate this part.'
      : 'Stop the service first.'
  return [
    ...(ended === undefined
      ? []
      : [
          `Part ${shortId(ended)} has ended or is missing, so this would do only some of the work. Its author should run the command again.`,
        ]),
    ...(count === 0
      ? []
      : [`This takes keys or settings from ${counted(count, 'running replica')}. ${when}`]),
  ]
}

function isRunning({ presence, isReplaced, problem }: KnownReplica): boolean {
  return (
    presence !== 'left' &&
    isReplaced !== true &&
    problem?.kind !== 'silent' &&
    problem?.kind !== 'died'
  )
}

/** The replicas of a service are counted for the part that removes it, and other readers for the part that deletes. */
function cutOffBy(
  now: () => ConfigReads,
  { ops }: ProposeBody,
): (replica: KnownReplica) => boolean {
  const removed = ops.flatMap((op) => {
    const person = documentPutBy('person', op)
    return person?.status === 'removed' ? person.id : []
  })
  const paths = ops.flatMap(({ action, path }) =>
    action === 'delete' && !isSystemPath(path) ? path : [],
  )
  const reach = new Reach({ delivery: { changeId: '', moves: [] }, paths })
  const hasScope = (id: string): boolean => {
    const person = documentIn('person', now().get(`/sys/people/${id}`))
    return person !== undefined && serviceScopeOf(person) !== undefined
  }
  return (replica) =>
    removed.includes(replica.person) || (reach.isReadBy(replica) && !hasScope(replica.person))
}
