/** Keeps a standing approval away from secrets, from what cannot be undone, and from paths without a quorum. */
import { refersToSecret, standingWrittenBy } from '../../approval/documents/standing.js'
import { durationText } from '../../approval/forms/duration.js'
import { limits } from '../../approval/limits.js'
import { mayRead } from '../../approval/read-rights.js'
import { checkOpened } from '../../approval/rules/author.js'
import {
  checkFormsAllowed,
  effectOfStanding,
  notCovered,
  pathsOfStanding,
  spelledValues,
} from '../../approval/rules/standing.js'
import type { State } from '../state/state.js'
import { standingPrefix } from '../../approval/standing-path.js'
import type { Id, Ms, Op, Path, ProposeBody } from '../../approval/types.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { oneWayAmong } from '../after-state.js'
import type { BindingRules, ReadContext } from '../apply-context.js'
import { checkValues } from '../check-values.js'
import type { StandingApproval } from '../../approval/documents/types.js'
import { readershipOf } from '../readers/same-readers.js'
import { machineText } from '../../../base/refusals/machine-texts.js'

/** Checks the change that writes a standing approval, at proposal and before activation. */
export function checkStandingApproval(
  context: ReadContext,
  body: ProposeBody,
  { rules }: BindingRules,
  latestNow: Ms = context.state.logTime,
): Refusal | null {
  const approval = standingWrittenBy(body.ops)
  if (approval === undefined) return null
  const { state, constants } = context
  const { governance, logTime } = state
  const name = body.ops[0]?.path.slice(standingPrefix.length) ?? ''
  if (approval.until <= logTime || approval.until > latestNow + limits.lastsMsMax) {
    const message = `A standing approval must expire within the next ${durationText(limits.lastsMsMax)}.`
    return refusal('BODY_INVALID', message, { field: 'until' })
  }
  const most = limits.standingApprovalsMax
  if (governance.standing.size >= most && !governance.standing.has(name)) {
    return refusal(
      'TOO_LARGE',
      `A cluster has at most ${most} standing approvals. Remove one first.`,
      { most },
    )
  }
  const values = (approval.choices?.flat() ?? []).flatMap((allowed) =>
    spelledValues(allowed).map((value): Op => ({ action: 'put', path: allowed.path, value })),
  )
  return (
    checkReach(state, { name, person: body.person, paths: pathsOfStanding(approval), rules }) ??
    (approval.forms &&
      checkFormsAllowed(name, constants.genesis.floor, effectOfStanding(approval, governance))) ??
    checkSameReaders(state, approval) ??
    checkValues(context, values, () => new Map())
  )
}

/** Every use of such a choice would be refused, and nobody would know before it is needed. */
function checkSameReaders(state: State, { choices = [] }: StandingApproval): Refusal | null {
  const readership = readershipOf(state)
  const paths = choices
    .map((choice) => choice.map(({ path }) => path))
    .find((some) => new Set(some.map((path) => readership.of(path).key)).size > 1)
  if (paths === undefined) return null
  return refusal('READERS_DIFFER', machineText.choiceReadersDiffer({ list: paths.join(', ') }), {
    paths,
  })
}

interface Reach {
  readonly name: Id
  /** The author of the approval or of a use. */
  readonly person: Id
  readonly paths: readonly Path[]
  readonly rules: BindingRules['rules']
}

/** Runs again at each use, because a path can have become restricted, secret or one-way. */
export function checkReach(state: State, { name, person, paths, rules }: Reach): Refusal | null {
  const hidden = paths.find((path) => !mayRead(state.governance, person, path))
  if (hidden !== undefined) {
    return refusal(
      'NOT_A_READER',
      `${person} may not read ${hidden}. Let one of its readers propose it.`,
      { path: hidden },
    )
  }
  const secret = paths.find((path) => holdsSecret(state, path))
  if (secret !== undefined) return notCovered(name, `cannot cover ${secret}, which holds a secret`)
  const [oneWay] = oneWayAmong(state, paths)
  if (oneWay !== undefined) return notCovered(name, `cannot cover ${oneWay}, which is one-way`)
  return checkOpened(rules, paths)
}

function holdsSecret({ entries }: State, path: Path): boolean {
  const content = entries.get(path)?.content
  return content !== undefined && (content.kind === 'sealed' || refersToSecret(content.value))
}
