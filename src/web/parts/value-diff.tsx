/** What a change does to one path, line by line, exact and in canonical order. */
import {
  compareContents,
  escapeLine,
  type ContentDifference,
  type DiffLine,
  type DiffPart,
  type Written,
} from '../../client/review/index.js'

export function ValueDiff({
  path,
  modRevision,
  before,
  after,
}: {
  readonly path: string
  /** The revision of `before`. */
  readonly modRevision?: number
  readonly before?: Written
  readonly after?: Written
}) {
  const difference = compareContents(before, after)
  const what = before === undefined ? 'new' : after === undefined ? 'deleted' : null
  const place = escapeLine(path)
  return (
    <figure class="diff">
      <figcaption>
        <code>{place}</code>
        {what !== null && <span class={`what ${what}`}>{what}</span>}
        {before !== undefined && modRevision !== undefined && (
          <span class="quiet">revision {modRevision}</span>
        )}
        <Remark {...difference} />
      </figcaption>
      <pre tabIndex={0} aria-label={`Difference at ${place}`}>
        {difference.rows.map((row, at) =>
          'leftOut' in row ? (
            <span key={at} class="left-out">{`${String(row.leftOut)} unchanged lines\n`}</span>
          ) : (
            <Line key={at} {...row} />
          ),
        )}
      </pre>
    </figure>
  )
}

function Remark({ form, rows, isExact }: ContentDifference) {
  const isSame = rows.every((row) => 'leftOut' in row || row.mark === ' ')
  return (
    <>
      {form === 'json' && (
        <span class="quiet">{isSame ? 'JSON text, only the formatting changes' : 'JSON text'}</span>
      )}
      {!isExact && <span class="quiet">too many differences to detect moved lines</span>}
    </>
  )
}

function Line({ mark, parts }: DiffLine) {
  const text = [`${mark} `, ...parts.map(partOf), '\n']
  if (mark === '+') return <ins>{text}</ins>
  return mark === '-' ? <del>{text}</del> : <span>{text}</span>
}

function partOf({ text, isMarked }: DiffPart, at: number) {
  return isMarked ? <mark key={at}>{text}</mark> : text
}
