/** The state of the standing approvals. Log time stands still on an idle cluster, so the node's clock decides. */
import {
  isActiveHuman,
  isRestrictedBy,
  mayUse,
  membersOf,
  pathsOfStanding,
  type Id,
  type Ms,
  type Governed,
  type StandingApproval,
} from '../../../core/approval/index.js'
import { restrictionsAgainst, type ReadRules } from '../../../core/approval/read-rights.js'
import { effectOfStanding } from '../../../core/approval/rules/standing.js'
import { definedFields } from '../../../base/defined-fields.js'
import type { Refusal } from '../../../base/errors.js'
import type { Steps } from '../../../base/steps.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import {
  checkInForce,
  findStanding,
  usesOn,
  type StandingInForce,
} from '../../../core/state-machine/standing/in-force.js'
import {
  standingOfChange,
  suspendingGroups,
} from '../../../core/state-machine/standing/suspension.js'
import type { ChangeRow } from '../../../core/state-machine/state/records.js'
import type { StandingView } from '../views.js'
import { whyFrozen } from './freezes.js'
import { sortedIds } from '../../../core/approval/governed.js'
import { freezesForChoices } from '../../../core/state-machine/freezes.js'

export function* standingViews(
  current: () => ReadContext,
  nowMs: Ms,
): Steps<readonly StandingView[]> {
  const views: StandingView[] = []
  for (const name of sortedIds(current().state.governance.standing.keys())) {
    const standing = findStanding(current().state, name)
    if (standing === undefined) continue
    const view = standingView(current(), standing, nowMs)
    views.push(view)
    yield JSON.stringify(view).length
  }
  return views
}

/** Returns undefined unless the change wrote the current version of a standing approval. */
export function standingWrittenIn(
  context: ReadContext,
  { changeId }: ChangeRow,
  nowMs: Ms,
): StandingView | undefined {
  const standing = standingOfChange(context.state, changeId)
  return standing && standingView(context, standing, nowMs)
}

function standingView(context: ReadContext, standing: StandingInForce, nowMs: Ms): StandingView {
  const { governance, logTime } = context.state
  const { name, document, change, activation } = standing
  const { changeId, suspended } = change
  const now = Math.max(logTime, nowMs)
  const refusal = checkInForce(context, standing, { now })
  const state = stateOf(refusal)
  const isValid = state === 'in-force' || state === 'used-up'
  const freezes = document.choices ? freezesForChoices(context.state) : governance.freezes
  const frozen = isValid
    ? whyFrozen(freezes, effectOfStanding(document, governance), now)
    : undefined
  const readable = readableChoices(document, governance)
  const isStopped = suspended?.why === 'person' || now >= document.until || state === 'ended'
  const suspenders = new Set(
    isStopped
      ? []
      : suspendingGroups(context, standing).flatMap((group) => [...membersOf(governance, group)]),
  )
  return {
    name,
    changeId,
    document,
    state: frozen === undefined ? state : 'frozen',
    why: frozen ?? refusal?.message ?? '',
    ...(suspended && {
      suspended: {
        at: suspended.at,
        why: suspended.why,
        ...definedFields(suspended, ['by', 'changeId']),
      },
    }),
    usesLeft: Math.max(0, document.perDay - usesOn(standing, now)),
    approvers: activation.counted.map(({ person }) => person),
    people: namedBy(document, governance).filter((id) => readable(id).length > 0),
    maySuspend: sortedIds(suspenders).filter((id) => isActiveHuman(governance.person(id))),
  }
}

/** Returns those who may use it, sorted. */
export function namedBy(approval: StandingApproval, governed: Governed): readonly Id[] {
  const members = approval.groups.flatMap((group) => [...membersOf(governed, group)])
  return sortedIds(new Set([...approval.people, ...members])).filter((id) =>
    mayUse(approval, id, governed),
  )
}

/** Returns a function that gives the positions of the choices or forms whose paths a person may read. */
export function readableChoices(
  approval: StandingApproval,
  rules: ReadRules,
): (person: Id) => readonly number[] {
  const choices =
    approval.choices?.map((choice) => choice.map(({ path }) => path)) ??
    pathsOfStanding(approval).map((path) => [path])
  // Most members of a group have the same rights, so the paths are matched once for them all.
  const known = new Map<string, readonly number[]>()
  return (person) => {
    const against = restrictionsAgainst(rules, person)
    const key = JSON.stringify(against.map(({ paths, except }) => [paths, except]))
    const readable =
      known.get(key) ??
      choices.flatMap((paths, at) =>
        paths.some((path) => isRestrictedBy(against, path)) ? [] : at,
      )
    known.set(key, readable)
    return readable
  }
}

function stateOf(refusal: Refusal | null): StandingView['state'] {
  if (refusal === null) return 'in-force'
  if (refusal.code === 'QUOTA_EXCEEDED') return 'used-up'
  const why = refusal.details?.['why']
  return why === 'expired' || why === 'ended' || why === 'restored' || why === 'suspended'
    ? why
    : 'quorum-lost'
}
