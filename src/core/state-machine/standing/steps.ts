/** Finds the base of a flag's step, and checks the step against it (docs/reference/standing-rules.md#steps-of-a-flag). */
import { refersToSecret } from '../../approval/documents/standing.js'
import type { FlagSteps } from '../../approval/documents/types.js'
import { atPath } from '../../approval/forms/path-list.js'
import { limits } from '../../approval/limits.js'
import { isStepOn } from '../../approval/rules/flag-steps.js'
import { notCovered, stepsFor } from '../../approval/rules/standing.js'
import type { Path, ProposeBody, Revision } from '../../approval/types.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { shortId } from '../../../base/short-id.js'
import type { ReadContext } from '../apply-context.js'
import { isHiddenFromReaders } from '../readers/same-readers.js'
import {
  createsFlag,
  findTemporaryBefore,
  findUnfinishedBefore,
  findUnratified,
  isOver,
  writeBefore,
} from '../rollback/rests-on.js'
import { contentAfter, valueIn, type Parts } from '../state/config-tree.js'
import type { ChangeRow, WriteRow } from '../state/records.js'
import type { State } from '../state/state.js'

/** Returns the signed write that is in force apart from choices, or undefined if there is none. */
function findBase(state: State, path: Path): WriteRow | undefined | 'too-deep' {
  let below = Infinity
  for (let passed = 0; passed <= limits.choicesUnderStepMax; passed++) {
    const write = writeBefore(state, path, below)
    const next = write && findIndexBeneath(state, write)
    if (next === undefined) return write
    below = next
  }
  return 'too-deep'
}

/** Returns the index below which the search goes on, or undefined if this write is the base. */
function findIndexBeneath(state: State, write: WriteRow): Revision | undefined {
  const { path, modRevision, skips, restsOn } = write
  const writer = state.changes.get(write.changeId)
  const activation = state.activationOf(writer)
  if (writer === undefined || activation === undefined) return undefined
  // A rollback or an end has brought an earlier write back, unless its plan has values of its own.
  if (activation.index !== modRevision)
    return activation.grant?.plan === 'ops' ? undefined : (skips ?? activation.index)
  if (writer.stepBase !== undefined) return writer.stepBase + 1
  if (writer.isChoice || isUndone(state, writer, path)) return modRevision
  const source = state.changes.get(restsOn ?? '')
  return source && isUndone(state, source, path) ? state.activationOf(source)?.index : undefined
}

/** A rollback or an end writes nothing where a choice lies on top. */
function isUndone(state: State, change: ChangeRow, path: Path): boolean {
  const { end } = change
  if (end !== undefined)
    return isOver(state, { ...change, end }) && !atPath(end.kept?.paths ?? [], path)
  const { stays = [] } = state.activationOf(change)?.grant ?? {}
  return change.state === 'ROLLED_BACK' && !stays.includes(path)
}

/** `steps` are those that the approval has for the only path of the use. */
export function checkStep(
  context: ReadContext,
  steps: readonly FlagSteps[],
  { ops: [op], standing: name = '', stages }: ProposeBody,
  partsOf: () => Parts,
): Refusal | null {
  if (op === undefined || steps.length === 0) return null
  const { path } = op
  const again = 'Write the flag again in an ordinary change'
  const base = findBase(context.state, path)
  if (base === 'too-deep')
    return notCovered(name, `finds the rules of ${path} beneath too many switches. ${again}`)
  if (base === undefined) return notCovered(name, `finds no approved value at ${path}. ${again}`)
  // It comes before the comparison, whose answer would confirm a guess at a redacted flag.
  if (isHiddenFromReaders(context, base))
    return notCovered(name, `has no step that all readers of ${path} could verify. ${again}`)
  const from = valueIn(base.content)
  const to = valueIn(contentAfter(op, partsOf()))
  const isPlain = base.content.kind !== 'sealed' && to !== undefined && !refersToSecret(to)
  if (!isPlain || !steps.some((one) => isStepOn(one, from, to)))
    return notCovered(name, `covers only its listed shares of the approved flag ${path}`)
  return checkSettled(context.state, base, { isStaged: stages !== undefined })
}

/**
 * A step would make the rules of its base permanent, and give them to all readers. Only a new flag need not wait, and only
 * for a step without stages, which the abort of the creation can take along.
 */
function checkSettled(
  state: State,
  base: WriteRow,
  { isStaged }: { readonly isStaged: boolean },
): Refusal | null {
  const { path, modRevision } = base
  const index = modRevision + 1
  const waitFor = (changeId: string, what: string): Refusal =>
    refusal(
      'OVERLAPS_BAKE',
      `The rules of ${path} are from change ${shortId(changeId)}, which ${what}.`,
    )
  const temporary = findTemporaryBefore(state, path, index)
  if (temporary) return waitFor(temporary.changeId, 'is temporary. Wait for its end')
  const emergency = findUnratified(state, base)
  if (emergency) return waitFor(emergency.changeId, 'is an emergency. Have it ratified first')
  return (isStaged || !createsFlag(state, base)) && findUnfinishedBefore(state, { index }, path)
    ? waitFor(base.changeId, 'is rolling out. Wait for its last stage')
    : null
}

/** Returns what the row of a checked choice records if it is a step. */
export function stepBaseOf(
  state: State,
  { standing = '', ops }: ProposeBody,
): Pick<ChangeRow, 'stepBase'> {
  const document = state.governance.standing.get(standing)
  const [steps] = document ? stepsFor(document, ops) : []
  const base = steps && findBase(state, steps.path)
  return base === undefined || base === 'too-deep' ? {} : { stepBase: base.modRevision }
}
