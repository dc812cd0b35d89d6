/**
 * Makes the content of each file after a pull. Two trees are laid out as the cluster would deliver them: the file as it
 * is, and the file with the pulled changes. Only what differs between those two is changed in the file.
 */
import { isLayoutPath, layoutValue } from '../../../core/approval/index.js'
import {
  isRawMap,
  setMember,
  spellingOf,
  treeAsParsed,
  type RawValue,
} from '../../../domain/formats/index.js'
import type { DiffView } from '../../../domain/queries/index.js'
import type { Json } from '../../../core/signing/index.js'
import type { CountersignClient } from '../../../client/api/index.js'
import type { FileComparison } from '../compare/compare-files.js'
import { mergeOrder } from '../../../client/api/internal.js'
import { planLayouts } from '../layouts/plan-layouts.js'
import type { Pulled } from './plan-pull.js'
import { plainOf } from '../read/read-settings.js'
import type { Setting } from '../read/setting.js'
import { readLayoutRules } from '../compare/find-drift.js'
import { spellPulled } from './spell-pulled.js'

export interface PulledTrees {
  /** True if the files have an order or a spelling of their own that is not imported yet. */
  readonly hasOwnLayout: boolean
  /** `own` are the settings of one file, and `document` is that file as it was read. */
  readonly treeOf: (own: readonly Setting[], document: RawValue) => RawValue
}

export async function layOutPull(
  client: CountersignClient,
  below: string,
  { settings, entries, divergences, base }: FileComparison,
  pulled: readonly Pulled[],
  keepOrder: boolean | undefined,
): Promise<PulledTrees> {
  const rules = await readLayoutRules(client, below, keepOrder)
  const writesLayouts = keepOrder !== false
  const common = {
    ...rules,
    entries,
    allSettings: settings,
    // Where the cluster keeps no order, that of the file counts.
    keepOrder: writesLayouts ? keepOrder : true,
  }
  const taken = new Set(pulled.map(({ item }) => item.path))
  const differences = divergences.map(({ item }) => item)
  const asItIs = planLayouts({ ...common, settings, differences }).differences
  const merged = planLayouts({
    ...common,
    settings: settings.filter(({ path }) => !taken.has(path)),
    differences: differences.filter(({ path }) => !taken.has(path)),
    base: writesLayouts ? base.compareForm(settings) : undefined,
  }).differences
  const layoutsAfter = (edits: readonly DiffView[]): ReadonlyMap<string, Json | undefined> =>
    new Map([
      ...[...rules.inherited].map(([path, layout]) => [path, layoutValue(layout)] as const),
      ...entries
        .filter(({ path }) => isLayoutPath(path))
        .map(({ path, content }) => [path, plainOf(content)] as const),
      ...edits.map(({ path, after }) => [path, plainOf(after)] as const),
    ])
  const layoutsBefore = layoutsAfter(asItIs)
  const layoutsMerged = layoutsAfter(merged)
  return {
    hasOwnLayout: merged.length > 0,
    treeOf(own, document) {
      const { file = '', prefix = '/', format = 'env' } = own[0] ?? {}
      const values = own.map(({ path, value }) => [path, value] as const)
      const its = pulled.filter((one) => one.file === file)
      const news = its.map(({ item, value }) => [item.path, value] as const)
      const layOut = (all: readonly (readonly [string, Json | undefined])[]): RawValue => {
        const defined = [...new Map(all)].filter(
          (pair): pair is [string, Json] => pair[1] !== undefined,
        )
        return treeAsParsed(format, prefix, new Map(defined), document)
      }
      const before = layOut([...layoutsBefore, ...values])
      const after = layOut([...layoutsMerged, ...values, ...news])
      if (textOf(before) === textOf(after)) return document
      const tree = applyChanges(document, before, after)
      return spellPulled(tree, own, its, writesLayouts)
    },
  }
}

function applyChanges(file: RawValue, before: RawValue, after: RawValue): RawValue {
  // A changed anchor can have an unchanged mapping written out, which then needs the cluster's order.
  const isSame = textOf(before) === textOf(after)
  if (isSame && !hasMergeKey(file)) return file
  if (!isRawMap(file) || !isRawMap(before) || !isRawMap(after)) return isSame ? file : after
  const result = new Map<string, RawValue>()
  // The order that a merge key forces is no edit.
  const ordered = [...file.keys()].some((name) => spellingOf(file, name)?.isMerged)
    ? new Map([...before, ...file])
    : file
  for (const name of mergeOrder([...before.keys()], [...ordered.keys()], [...after.keys()])) {
    const own = file.get(name)
    const old = before.get(name)
    const now = after.get(name)
    const isRespelled = textOf(spellingOf(before, name)) !== textOf(spellingOf(after, name))
    const spelling = spellingOf(isRespelled ? after : file, name)
    const isInAll = own !== undefined && old !== undefined && now !== undefined
    const value = isInAll ? applyChanges(own, old, now) : textOf(old) === textOf(now) ? own : now
    if (value !== undefined) setMember(result, name, value, spelling)
  }
  return result
}

const hasMergeKey = (value: RawValue): boolean =>
  isRawMap(value) &&
  [...value].some(([name, one]) => spellingOf(value, name)?.isMerged ?? hasMergeKey(one))

const textOf = (value: unknown): string =>
  JSON.stringify({ value }, (_, item: unknown) =>
    item instanceof Map
      ? {
          map: [...(item as Map<string, RawValue>)].map((pair) => [
            pair,
            spellingOf(item as Map<string, RawValue>, pair[0]),
          ]),
        }
      : item,
  )
