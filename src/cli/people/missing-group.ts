/** The next step wherever a command meets a group that does not exist. */
import type { Group } from '../../core/approval/index.js'
import type { Refusal } from '../../base/errors.js'
import { nearest } from '../../base/nearest.js'
import { adviceOnGroup, createGroupText } from './group-refusal.js'

export function missingGroupAdvice(
  name: string,
  groups: readonly Group[],
  members: readonly string[],
): string {
  const names = groups.map((group) => group.name)
  const near = nearest(name, names)
  return [
    ...(near === null ? [] : [`Did you mean ${near}?`]),
    names.length === 0 ? '`countersign people` lists the groups.' : `Groups: ${names.join(', ')}.`,
    createGroupText(name, members),
  ].join(' ')
}

/** Returns undefined if the rule was refused for something else. */
export function adviceOnGroupOfRule(
  refusal: Pick<Refusal, 'code' | 'message'>,
  groups: readonly Group[],
): string | undefined {
  return adviceOnGroup(refusal, (name) => missingGroupAdvice(name, groups, ['PERSON...']))
}
