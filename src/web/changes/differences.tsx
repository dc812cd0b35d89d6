import type { ComponentChildren } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { isLayoutPath } from '../../core/approval/index.js'
import { contentLine, type ShownDiff } from '../../domain/differences/index.js'
import { releaseContext, splitIntoFiles } from '../../domain/review/index.js'
import type { Finding } from '../../domain/risk/index.js'
import { FileDiff } from '../parts/file-diff.js'
import { editOf, ValueDiff, type PathDifference } from '../parts/value-diff.js'
import { linkTo } from '../routes.js'
import { useSentences } from './use-sentences.js'

/** A longer list gets a filter. */
const glanceMax = 12

export function Differences({
  diff: whole,
  findings,
  isLinked = false,
  isPast = false,
  describes = whole,
  beside,
}: {
  readonly diff: readonly ShownDiff[]
  readonly findings?: readonly Finding[] | undefined
  /** Links each path to its value. */
  readonly isLinked?: boolean
  /** Set for a closed change. */
  readonly isPast?: boolean
  /** What the sentences are about, if `diff` leaves out the old values. */
  readonly describes?: readonly PathDifference[]
  /** Returns what is shown with the difference of a path. */
  readonly beside?: (path: string) => ComponentChildren
}) {
  const sentences = useSentences(describes)
  const context = useMemo(() => releaseContext(whole), [whole])
  const { files, rows } = useMemo(
    () => (describes === whole ? splitIntoFiles(whole, isPast) : { files: [], rows: whole }),
    [whole, describes, isPast],
  )
  // The approval of an image is listed with its release, unless a finding is about it.
  const diff = useMemo(
    () => [
      ...files.flatMap(({ writes }) => writes.filter(({ path }) => !isLayoutPath(path))),
      ...rows.filter(
        ({ path }) => !context.images.has(path) || findings?.some((one) => one.path === path),
      ),
    ],
    [rows, findings],
  )
  const [words, setWords] = useState('')
  const [isRiskyOnly, setRiskyOnly] = useState(false)
  const byPath = useMemo(
    () =>
      new Map(diff.map(({ path }) => [path, findings?.filter((one) => one.path === path) ?? []])),
    [diff, findings],
  )
  const isLong = diff.length > glanceMax
  const risky = diff.filter(({ path }) => byPath.get(path)?.length !== 0)
  const pool = isRiskyOnly && risky.length > 0 ? risky : diff
  const shown = isLong ? pool.filter((item) => matches(item, words)) : diff
  const only = shown.length === diff.length ? undefined : new Set(shown.map(({ path }) => path))
  // The heading of a file has its counts.
  const isOneFile = files.length === 1 && rows.length === 0
  const isRow = new Set(rows)
  return (
    <div class="differences">
      {isLong && (
        <div class="differences-filter">
          <input
            type="search"
            aria-label="Filter by path or value"
            placeholder="Filter by path or value"
            value={words}
            onInput={({ currentTarget }) => setWords(currentTarget.value)}
            // Enter must not submit an enclosing form, which would sign.
            onKeyDown={(event) => event.key === 'Enter' && event.preventDefault()}
          />
          {risky.length > 0 && (
            <label class="choice">
              <input
                type="checkbox"
                checked={isRiskyOnly}
                onChange={() => setRiskyOnly(!isRiskyOnly)}
              />{' '}
              Only with findings ({risky.length})
            </label>
          )}
          <p class="quiet" aria-live="polite">
            {shown.length === diff.length
              ? !isOneFile && editsText(diff)
              : `${shown.length} of ${diff.length} shown. A signature covers all ${diff.length}.`}
          </p>
        </div>
      )}
      {files.map((file) => (
        <FileDiff key={file.prefix} {...{ file, findings, only, beside }} />
      ))}
      {shown
        .filter((item) => isRow.has(item))
        .map((item) => (
          <ValueDiff
            key={item.path}
            {...item}
            context={context}
            findings={byPath.get(item.path)}
            sentences={sentences.get(item.path)}
            href={
              isLinked && item.before !== undefined
                ? linkTo(['value'], { path: item.path })
                : undefined
            }
          >
            {beside?.(item.path)}
          </ValueDiff>
        ))}
    </div>
  )
}

function matches({ path, before, after, unverified }: PathDifference, words: string): boolean {
  const terms = words.toLowerCase().match(/\S+/g)
  if (terms === null) return true
  const text = [
    path,
    ...[unverified === undefined ? before : undefined, after].map(
      (side) => side && contentLine(side),
    ),
  ]
    .join(' ')
    .toLowerCase()
  return terms.every((word) => text.includes(word))
}

/** Returns a summary such as `52 changed, 5 new, 3 deleted`. */
function editsText(diff: readonly PathDifference[]): string {
  const edits = diff.map(editOf)
  return (['changed', 'replaced', 'new', 'deleted', 'unchanged'] as const)
    .map((edit) => [edits.filter((each) => each === edit).length, edit] as const)
    .flatMap(([count, edit]) => (count === 0 ? [] : `${count} ${edit}`))
    .join(', ')
}
