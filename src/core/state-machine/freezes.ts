/** Finds the freezes that stop a write: a change, its next stage, or its pre-approved rollback. */
import { predates } from '../approval/bodies/features.js'
import { freezePathOf, type Freeze } from '../approval/documents/freeze.js'
import { stopsKind } from '../approval/rules/effective.js'
import type { ChangeKind, Op, Id, Path, Ms } from '../approval/types.js'
import { refusal, type Refusal } from '../../base/errors.js'
import { machineText } from '../../base/refusals/machine-texts.js'
import { compareCodeUnits } from '../signing/json.js'
import { isRemoval } from './after-state.js'
import type { ReadContext } from './apply-context.js'
import type { ChangeRow } from './state/records.js'
import type { State } from './state/state.js'
import { atPath } from '../approval/forms/path-list.js'

/** Some writes on the paths of a change. A freeze applies if it stops one of `kinds`. */
interface Writes {
  readonly kinds: readonly ChangeKind[]
  readonly ops: readonly Op[]
}

interface FreezeInForce {
  readonly freeze: Id
  /** The first written path that reaches it. */
  readonly path: Path
  readonly until: Ms
}

export function freezeObstacle(
  context: ReadContext,
  change: ChangeRow,
  writes?: Writes,
): Refusal | null {
  const until = frozenUntil(context, change, writes)
  return until === undefined ? null : refusal('FROZEN', machineText.frozen, { next: until })
}

/** Returns when the freezes end, or undefined if there is none. */
export function frozenUntil(
  context: ReadContext,
  change: ChangeRow,
  writes?: Writes,
): Ms | undefined {
  const ends = freezesOver(context, change, writes).map(({ until }) => until)
  return ends.length === 0 ? undefined : ends.reduce((a, b) => Math.max(a, b))
}

/** With `timeFor`, a forecast asks about other times than the present. */
export function freezesOver(
  context: ReadContext,
  change: ChangeRow,
  { kinds, ops }: Writes = ownWrites(context, change),
  timeFor: (freeze: Freeze) => Ms = () => context.state.logTime,
): readonly FreezeInForce[] {
  const { state, reader } = context
  const found: FreezeInForce[] = []
  for (const [id, freeze] of change.isChoice
    ? freezesForChoices(state)
    : state.governance.freezes) {
    if (!kinds.some((kind) => stopsKind(freeze, kind, timeFor(freeze)))) continue
    const reaching = reader.binding(change).effect.pathsReaching(freeze.paths)
    const op = ops.find(({ path }) => atPath(reaching, path))
    if (op !== undefined) found.push({ freeze: id, path: op.path, until: freeze.until })
  }
  // A stolen key could veto the lifting of a freeze, so no freeze blocks a change that only removes rights.
  if (found.length > 0 && isRemoval(state, { ops })) return []
  // The order of the index differs between a running node and a restarted one.
  return found.sort((a, b) => compareCodeUnits(a.freeze, b.freeze))
}

/** Returns the freezes that can stop a choice. Detectors freeze during an incident, which is when a switch is needed. */
export function freezesForChoices({
  governance,
  entries,
  changes,
}: State): ReadonlyMap<Id, Freeze> {
  if (predates(governance, 'choicesInIncidents')) return governance.freezes
  const isByDetectors = (path: Path): boolean => {
    const changeId = entries.get(path)?.changeId ?? ''
    // An author chooses the id of a change, and so could give a freeze the same name.
    return path === freezePathOf(changeId) && !atPath(changes.get(changeId)?.paths ?? [], path)
  }
  return new Map([...governance.freezes].filter(([id]) => !isByDetectors(`/sys/freezes/${id}`)))
}

/** Stages protect nobody while their rollback is frozen, so they wait for that too. */
function ownWrites({ state, reader }: ReadContext, change: ChangeRow): Writes {
  const { kind, ops, stages } = reader.body(change)
  if (predates(state.governance, 'authorities')) return { kinds: [kind], ops }
  return { kinds: stages === undefined ? [kind] : [kind, 'rollback'], ops }
}
