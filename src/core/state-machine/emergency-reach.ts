/** An emergency has few approvals because its rules bound it and because it lapses. These checks keep both true. */
import { predates } from '../approval/bodies/features.js'
import { splitWords } from '../approval/forms/flat-name.js'
import { globCovers, globMatches, parseGlob } from '../approval/forms/path.js'
import { describeWrite } from '../approval/rules/effect.js'
import { globsOfAll } from '../approval/rules/effective.js'
import { holdsSealedJson } from '../approval/sealed-json.js'
import type { Op, Path, ProposeBody } from '../approval/types.js'
import { refusal, type Refusal } from '../../base/errors.js'
import { oneWayAmong } from './after-state.js'
import type { BindingRules } from './apply-context.js'
import { MemberNames } from './promotion/member-names.js'
import { Namesakes } from './promotion/namesakes.js'
import { contentAfter, valueIn, type Parts } from './state/config-tree.js'
import { inOwnSlice } from './state/large-change.js'
import type { State } from './state/state.js'
import { machineText } from '../../base/refusals/machine-texts.js'

/** Runs at proposal and before activation. */
export function checkEmergencyReach(
  state: State,
  { kind, ops, changeId, person }: ProposeBody,
  binding: BindingRules,
  partsOf: () => Parts,
): Refusal | null {
  if (predates(state.governance, 'lapseByPath')) return null
  if (kind !== 'emergency') return null
  return inOwnSlice(
    state,
    `reach of ${changeId} under ${binding.digest}`,
    ops,
    () =>
      checkOneWayAlone(state, ops) ?? checkWithinRules(state, { ops, person }, binding, partsOf),
  )
}

/** The lapse of the other paths would end the review, and with it the alarm about this one. */
function checkOneWayAlone(state: State, ops: readonly Op[]): Refusal | null {
  const paths = ops.map(({ path }) => path)
  const oneWay = oneWayAmong(state, paths)
  const [path] = oneWay
  if (path === undefined || oneWay.length === ops.length) return null
  const message = machineText.oneWayInEmergency({ path })
  return refusal('BODY_INVALID', message, { field: 'ops', path })
}

/** The effect finds the settings that other rules name. This finds those that merely lie beyond the emergency's rules. */
function checkWithinRules(
  state: State,
  { ops, person }: Pick<ProposeBody, 'ops' | 'person'>,
  { rules }: BindingRules,
  partsOf: () => Parts,
): Refusal | null {
  const globs = globsOfAll(rules)
  const coversFolder = (prefix: string): boolean =>
    globs.some((glob) => globCovers(glob, parseGlob(`${prefix}**`) ?? []))
  const namesakes = new Namesakes(state, person)
  let parts: Parts | undefined
  const reachesBeyond = (op: Op): boolean => {
    const { setting } = describeWrite(op.path)
    if (setting?.isForFolder === true) return !globs.some((glob) => globCovers(glob, setting.below))
    // A quorum has accepted an existing path beside its namesakes in other folders, such as those of another service.
    const folder = state.entries.has(op.path) ? op.path.slice(0, op.path.lastIndexOf('/') + 1) : '/'
    if (setting === undefined || op.action === 'delete' || coversFolder(folder)) return false
    const content = contentAfter(op, (parts ??= partsOf()))
    const hasAny = content !== undefined && holdsSealedJson(content)
    const members = new MemberNames(valueIn(content))
    const { length } = splitWords(op.path)
    const found = namesakes.findUnder(folder, op.path.slice(folder.length), {
      hasMembers: hasAny || !members.isEmpty,
      skipsFolder: coversFolder,
      counts: (other: Path) =>
        !globs.some((glob) => globMatches(glob, other)) &&
        (hasAny ||
          other.startsWith(`${op.path}/`) ||
          members.hasBeginning(splitWords(other).slice(length))),
    })
    return found !== undefined
  }
  const path = ops.find(reachesBeyond)?.path
  if (path === undefined) return null
  const message = `${path} can also change settings that the rules for emergencies do not cover. Propose it as an ordinary change.`
  return refusal('AUTHOR_NOT_ALLOWED', message, { path })
}
