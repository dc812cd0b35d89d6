/** Under a list that has the latest first. */
export function Pages({
  before,
  next,
  linkFor,
}: {
  /** Where this page begins; undefined on the first. */
  readonly before: string | undefined
  readonly next: string | number | null
  /** Of the page that begins there; empty for the first. */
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
