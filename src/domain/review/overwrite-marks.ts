/**
 * An import marks each line that undoes or replaces a later change with a line in its reason. The reason is signed, and
 * every released client shows it.
 */
import { restoreId } from '../../core/approval/index.js'
import { shortId } from '../../base/short-id.js'
import type { HistoryView } from '../queries/index.js'
import type { Finding } from '../risk/index.js'

type Writer = Pick<HistoryView, 'changeId' | 'author' | 'isEnd'>

/** More would push the difference off the screen. */
const marksMax = 100

export function writerName({ changeId, author, isEnd }: Writer): string {
  if (changeId === '') return 'genesis'
  if (changeId === restoreId) return 'a restore'
  const change = `change ${shortId(changeId)}`
  if (isEnd) return `the end of ${change}`
  return author === '' ? `the rollback of ${change}` : `${change} by ${author}`
}

/** A mark has no title, because the other change may have had other readers. */
export function overwriteMarks(
  overwrites: readonly {
    readonly path: string
    readonly write: Writer
    readonly undoes: boolean
  }[],
): readonly string[] {
  const marks = overwrites
    .toSorted((a, b) => Number(b.undoes) - Number(a.undoes))
    .slice(0, marksMax)
    .map(
      ({ path, write, undoes }) =>
        `${undoes ? 'Undoes' : 'Overwrites'} ${writerName(write)}: ${path}`,
    )
  const more = overwrites.length - marks.length
  return more === 0 ? marks : [...marks, `And ${more} more paths that other changes have written.`]
}

const markLine =
  /^((?:Undoes|Overwrites) (?:genesis|a restore|the (?:rollback|end) of change \w{8}|change \w{8} by [a-z\d-]+)): (\/\S+)$/

/** Returns the marks as findings, to show them beside their lines. They have no part in the rating. */
export function findingsOfMarks(reason = ''): readonly Finding[] {
  return reason
    .split('\n')
    .flatMap((line) => {
      const [, message, path] = markLine.exec(line) ?? []
      if (message === undefined || path === undefined) return []
      const advice = 'Check that this is meant: the imported file may be older.'
      return { ruleId: 'import', severity: 'medium', path, message: `${message}.`, advice } as const
    })
    .slice(0, marksMax)
}
