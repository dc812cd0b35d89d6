/** The sentences about a change to documents under `/sys/`, layouts and flags, computed from values that the signer has verified. */
import { isLayoutPath, parseLayout, type Path } from '../../core/approval/index.js'
import { describeDocuments, type DocumentEdit } from '../governance/index.js'
import { describeFlag, flagEffectsOf } from '../flags/words/index.js'
import { asFindingMessage, type DescriptionContext, type Sentence } from '../wording/index.js'
import { publicFlagAt } from '../flags/index.js'
import type { Finding } from '../risk/index.js'
import { groupMembers, valueIn, type ShownDiff, type WrittenContent } from '../differences/index.js'

export interface WrittenDiff extends Pick<
  ShownDiff,
  'path' | 'unverified' | 'missing' | 'delivery' | 'isDeliveryUncertain' | typeof groupMembers
> {
  readonly before?: WrittenContent
  readonly after?: WrittenContent
}

/**
 * Returns the sentences by path, weakenings first. A path gets none unless both of its values are known, because a node
 * that could choose the old value could hide a weakening. `text` is safe to print. `before` and `after` are not.
 */
export function sentencesOf(
  diff: readonly WrittenDiff[],
  context: DescriptionContext,
): ReadonlyMap<Path, readonly Sentence[]> {
  const edits = diff.flatMap(editOf)
  const members = diff[0]?.[groupMembers]
  const described = new Map(describeDocuments(edits, { ...context, members }))
  for (const item of diff) {
    // Sentences take the place of a layout's JSON only if they cover all of it.
    const isCovered = item.isDeliveryUncertain !== true && editOf(item).some(isLayoutEdit)
    if (isCovered && item.delivery !== undefined) described.set(item.path, item.delivery)
    const ofFlag = context.isFlagAsJson === true ? undefined : flagSentencesOf(item)
    if (ofFlag !== undefined) described.set(item.path, [...ofFlag, ...(item.delivery ?? [])])
  }
  // The sentences about a new document build on each other, so they keep their order.
  const isNew = new Set(edits.flatMap(({ path, before }) => (before === undefined ? path : [])))
  const rank = ({ weakens }: Sentence): number => (weakens === undefined ? 1 : 0)
  return new Map(
    [...described].map(([path, said]) => [
      path,
      isNew.has(path) ? said : [...said].sort((a, b) => rank(a) - rank(b)),
    ]),
  )
}

/** Returns undefined unless the write changes a flag, or who may get its results. */
export function flagSentencesOf(item: WrittenDiff): readonly Sentence[] | undefined {
  // What a public mark does is clear without the old value, and a node must not hide it by withholding a proof.
  const isMark = publicFlagAt(item.path) !== undefined && valueIn(item.after) === true
  const known =
    isMark && item.unverified !== undefined
      ? { path: item.path, after: { kind: 'value', value: true } as const }
      : item
  const [edit] = editOf(known)
  const [said, ...values] = (edit && describeFlag(edit)) ?? []
  if (edit === undefined || said === undefined) return undefined
  return [said, ...flagEffectsOf(edit.path, edit).map((text) => ({ text })), ...values]
}

/** Reports whether the finding only repeats the sentence. */
export function repeats({ ruleId, message }: Finding, { text, weakens }: Sentence): boolean {
  return (
    weakens !== undefined && ruleId === `rules.${weakens}` && message === asFindingMessage(text)
  )
}

const isLayoutEdit = ({ path, before, after }: DocumentEdit): boolean =>
  isLayoutPath(path) &&
  [before, after].every((side) => side === undefined || parseLayout(side) !== undefined)

function editOf({
  path,
  before,
  after,
  unverified,
  missing,
}: WrittenDiff): readonly DocumentEdit[] {
  if (unverified !== undefined || missing !== undefined) return []
  if ([before, after].some((side) => side?.kind === 'sealed' || side?.kind === 'missing')) return []
  return [{ path, before: valueIn(before), after: valueIn(after) }]
}

/** Returns the writes of a change's own rollback plan as a diff against what the change writes. */
export function planDiff(
  diff: readonly ShownDiff[],
  planned: readonly ShownDiff[],
): readonly ShownDiff[] {
  const written = new Map(diff.map((item) => [item.path, item]))
  return planned.map((item) => {
    const { after, missing } = written.get(item.path) ?? {}
    return { ...item, ...(after && { before: after }), ...(missing !== undefined && { missing }) }
  })
}
