/** People meet some changes as one: the two that carry an artifact through staging and production, and the parts of a retirement, a rename or a redaction. */
import {
  deploymentsPrefix,
  firstOf,
  isDeploymentPath,
  isOpen,
  linkMark,
  markIn,
  partOf,
  type ProposeBody,
} from '../../core/approval/index.js'
import { groupedBy } from '../../base/grouped-by.js'
import { shortId } from '../../base/short-id.js'
import { partMark, titleOfAllParts } from '../../base/stored-marks.js'
import type { ChangeSummary, ChangeView } from '../queries/index.js'

type Listed = Pick<ChangeSummary, 'changeId' | 'author'>

/**
 * Puts each change together with those of the same author that follow it, the first one first. A group stands where its
 * earliest row stood. This reads only the ids, which the author chooses, so it must never decide what somebody else signs.
 */
export function groupLinked<Row extends Listed>(rows: readonly Row[]): readonly (readonly Row[])[] {
  const byMark = new Map(rows.map((row) => [linkMark(row.changeId), row]))
  const firstFor = ({ changeId, author }: Row): Row | undefined => {
    const first = byMark.get(markIn(changeId))
    return first?.author === author ? first : undefined
  }
  const placed = rows.map((row) => {
    const part = partOf(row.changeId)
    if (part !== undefined)
      return { row, depth: part.number, head: `${row.author} ${part.all[0] ?? ''}` }
    const chain = new Set([row])
    for (const each of chain) chain.add(firstFor(each) ?? each)
    return { row, depth: chain.size, head: [...chain].at(-1)?.changeId }
  })
  return [...groupedBy(placed, ({ head }) => head).values()].map((group) =>
    group.toSorted((a, b) => a.depth - b.depth).map(({ row }) => row),
  )
}

type Waiting = Listed &
  Pick<ChangeSummary, 'state' | 'paths'> & { readonly difference?: string; readonly needs?: string }

/** Returns the rows of a list. Linked changes share one while they carry the same thing, and wait for the same. */
export function groupWaiting<Row extends Waiting>(
  rows: readonly Row[],
): readonly (readonly Row[])[] {
  const keyOf = ({ changeId, state, needs, paths, difference }: Row): string => {
    if (!isOpen(state) || partOf(changeId) !== undefined) return changeId
    const names = paths.map((path) => path.slice(path.lastIndexOf('/')))
    const isDeployment = paths.every((path) => path.startsWith(deploymentsPrefix))
    // A release comes with the images that are new to its target, and those may differ.
    const deployed = names.includes('/release') ? 'release' : names
    return JSON.stringify([state, needs, isDeployment ? deployed : [names, difference]])
  }
  const groups = [...groupedBy(rows, keyOf).values()].flatMap(groupLinked)
  const groupOf = new Map(groups.flatMap((group) => group.map((row) => [row, group] as const)))
  return [...new Set(rows.map((row) => groupOf.get(row) ?? [row]))]
}

export function linkText(body: ProposeBody): string | undefined {
  const { number = 1, all = [] } = partOf(body.changeId) ?? {}
  if (all.length > 1) return `Its author has proposed it as part ${number} of ${all.length}.`
  const first = firstOf(body)
  if (first === undefined) return undefined
  const text = `It follows change ${shortId(first)}: it takes effect once that has been in force long enough, and never if that is undone.`
  // For other values, the rules decide whether health counts, and `stoodSentences` says so.
  return body.ops.every(({ path }) => isDeploymentPath(path))
    ? `${text} That is only a timer: nothing checks that it runs there.`
    : text
}

/** Returns why a second change can never take effect, in the node's words. The text is not escaped. */
export function whyStranded({ explanation }: Pick<ChangeView, 'explanation'>): string | undefined {
  return explanation.blocked.find(
    ({ code, details }) => code === 'NOT_PROMOTED' && details?.['follows'] !== undefined,
  )?.message
}

export function partTitle(whole: string, number: number, count: number, what: string): string {
  return `${whole}${count === 1 ? '' : partMark(number, count)}: ${what}`
}

/** For example `Deploy shop:7 to staging/shop, then prod/shop`. The text is not escaped. */
export function linkedTitle([first, ...later]: readonly Pick<
  ChangeSummary,
  'changeId' | 'title' | 'paths'
>[]): string {
  if (first !== undefined && later.length > 0 && partOf(first.changeId) !== undefined) {
    return `${titleOfAllParts(first.title)} (${later.length + 1} parts)`
  }
  return [first?.title, ...later.map(linkedPlace)].join(', then ')
}

/** Returns the target or the folder of a linked change. The text is not escaped. */
export function linkedPlace({ paths: [path = ''] }: Pick<ChangeSummary, 'paths'>): string {
  const folder = path.slice(0, path.lastIndexOf('/') + 1)
  return folder.startsWith(deploymentsPrefix) ? folder.slice(deploymentsPrefix.length, -1) : folder
}
