/** Finds two daily jobs that ran in one order, and that a change makes run in the other. */
import type { Node } from '../changes/differences.js'
import { isChanged } from '../changes/tree.js'
import { relatedName, weights, type Break } from './breaks.js'
import type { Occurrences } from './occurrences.js'
import { siblingsOf, isInSameService, placeText } from './places.js'

/** These bound the work for one report. */
const comparedMax = 40
const lengthMax = 2000
/** A job that moves further, or past midnight, has not merely overtaken its neighbour. */
const nearMinutes = 6 * 60

/** Returns the minute of the day at which a line of cron runs, if it runs once every day, as `30 2 * * *` does. */
function minuteOf(text: string): number {
  const [, minute, hour] = /^(\d\d?)\s+(\d\d?)(?:\s+\*){3}(?:\s|$)/.exec(text) ?? []
  return Number(hour) * 60 + Number(minute)
}

const gapOf = (own: string, its: string): number => minuteOf(its) - minuteOf(own)

export function findBrokenSequences(index: Occurrences): readonly Break[] {
  const jobs = index.nodes
    .filter(({ before }) => minuteOf(placeText(before)) >= 0)
    .slice(0, comparedMax)
  return jobs.filter(isChanged).flatMap((node) =>
    jobs.flatMap((other): readonly Break[] => {
      const was = gapOf(placeText(node.before), placeText(other.before))
      const is = gapOf(placeText(node.after), placeText(other.after))
      const isOvertaken = was !== 0 && was * is <= 0 && Math.abs(was - is) <= nearMinutes
      if (!isOvertaken || !isInSameService(node, other)) return []
      const own = new Set(foldersOf(index, node))
      const isShared = foldersOf(index, other).some((folder) => own.has(folder))
      return [
        {
          ruleId: 'quantity.relation',
          node,
          other,
          weight: isShared ? weights.sure : weights.likely,
          what: `no longer runs ${was > 0 ? 'before' : 'after'} ${relatedName(other, node)}`,
          advice: 'Check whether one job needs what the other writes or deletes.',
          holds: (own, its) => gapOf(own, its) * was > 0,
        },
      ]
    }),
  )
}

/** Jobs that work in one folder or bucket are likely to be steps of one task. A folder of programs does not count. */
function foldersOf({ tree }: Occurrences, job: Node): readonly string[] {
  const fields = job.isItem ? [] : siblingsOf(tree, job).filter((each) => tree.isValue(each))
  const text = [job, ...fields].map(({ after }) => placeText(after).slice(0, lengthMax)).join(' ')
  // This takes `/data/export` from `/data/export/today.csv`, and the filter drops `/usr/bin` and `/opt/scripts`.
  const folders = text.slice(0, lengthMax).match(/(?<![\w.])\/[\w.-]+\/[\w.-]+/g) ?? []
  return folders.filter((folder) => !/^\/(usr|dev)\/|\/(s?bin|scripts)\b/.test(folder))
}
