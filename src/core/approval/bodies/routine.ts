/** The fields that a standing approval, a use of one and a temporary change must not be combined with. */
import type { Refusal } from '../../../base/errors.js'
import { duration, durationMs, durationText } from '../forms/duration.js'
import { invalid, type FormCheck } from '../forms/shape.js'
import { limits } from '../limits.js'
import { isStandingPath, standingPrefix } from '../standing-path.js'
import type { Duration, Op, ProposeBody } from '../types.js'

export const lifetime: FormCheck = (value, at) =>
  duration(value, at) ??
  (durationMs(value as Duration) > 0 && durationMs(value as Duration) <= limits.lastsMsMax
    ? null
    : invalid(at, `must be from 1s to ${durationText(limits.lastsMsMax)}`))

export function checkRoutineFields(body: ProposeBody): Refusal | null {
  return checkApprovalAlone(body) ?? checkUseFields(body) ?? checkTemporaryFields(body)
}

/** Its approvers are counted again at each use, so they must have signed nothing else with it, and as an ordinary change. */
function checkApprovalAlone({ kind, ops, rollback }: ProposeBody): Refusal | null {
  const putsOne = ({ action, path }: Op): boolean => action === 'put' && isStandingPath(path)
  if (!ops.some(putsOne) && rollback?.ops?.some(putsOne) !== true) return null
  if (kind === 'policy' && ops.length === 1 && rollback?.ops === undefined) return null
  return invalid('ops', 'has a standing approval, which needs an ordinary change of its own')
}

function checkUseFields(body: ProposeBody): Refusal | null {
  if (body.standing === undefined) return null
  if (body.kind !== 'config') return invalid('standing', 'is for changes of kind config')
  const field = (['rollback', 'origin'] as const).find((name) => body[name] !== undefined)
  return field === undefined ? null : invalid(field, 'cannot be used under a standing approval')
}

/** People and keys are never deleted, and a standing approval has an end of its own. */
const lastingPrefixes = ['/sys/people/', '/sys/keys/', standingPrefix]

function checkTemporaryFields({
  lasts,
  kind,
  ops,
  rollback,
  origin,
  stages = [],
}: ProposeBody): Refusal | null {
  if (lasts === undefined) return null
  if (kind === 'node' || kind === 'rollback') {
    return invalid('lasts', `is not for changes of kind ${kind}`)
  }
  if ((rollback?.ops ?? origin) !== undefined) {
    return invalid('lasts', 'cannot go with a rollback plan that has values, or with an origin')
  }
  const lasting = ops.find(({ path }) => lastingPrefixes.some((prefix) => path.startsWith(prefix)))
  if (lasting !== undefined)
    return invalid('lasts', `is not for ${lasting.path}, which cannot go back`)
  const stagesMs = stages.slice(0, -1).reduce((sum, { bake }) => sum + durationMs(bake), 0)
  if (durationMs(lasts) > stagesMs) return null
  return invalid('lasts', `must be longer than the ${durationText(stagesMs)} that its stages take`)
}
