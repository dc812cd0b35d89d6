/** Paging links for a list that is sorted newest first. */
export function Pages({
  before,
  next,
  linkFor,
}: {
  /** The cursor of this page. Undefined on the first page. */
  readonly before: string | undefined
  readonly next: string | number | null
  /** Returns the link for a cursor. An empty cursor means the first page. */
  readonly linkFor: (before: string) => string
}) {
  if (before === undefined && next === null) return null
  return (
    <nav class="find-pages buttons" aria-label="Pages">
      {before !== undefined && (
        <a class="button" href={linkFor('')}>
          Newest
        </a>
      )}
      {next !== null && (
        <a class="button" href={linkFor(String(next))}>
          Older
        </a>
      )}
    </nav>
  )
}
