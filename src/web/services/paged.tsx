import type { ComponentChildren } from 'preact'

const rowsOfPage = 50

/** Shows one page of a list. Drawing all rows at each refresh would make typing and scrolling stutter. */
export function Paged<Row>({
  rows,
  page,
  linkFor,
  children,
}: {
  readonly rows: readonly Row[]
  /** The number in the URL, from 1. A page that no longer exists gives the last. */
  readonly page: string | undefined
  readonly linkFor: (page: number) => string
  readonly children: (rows: readonly Row[]) => ComponentChildren
}) {
  if (rows.length === 0) return null
  const last = Math.ceil(rows.length / rowsOfPage)
  const at = Math.min(last, Math.max(1, Math.floor(Number(page)) || 1))
  return (
    <>
      {children(rows.slice((at - 1) * rowsOfPage, at * rowsOfPage))}
      <PageLinks page={at} pageSize={rowsOfPage} total={rows.length} linkFor={linkFor} />
    </>
  )
}

export function PageLinks({
  page,
  pageSize,
  total,
  linkFor,
}: Readonly<Record<'page' | 'pageSize' | 'total', number>> & {
  readonly linkFor: (page: number) => string
}) {
  if (total <= pageSize) return null
  const to = Math.min(page * pageSize, total)
  return (
    <nav class="find-pages buttons" aria-label="Pages">
      <span class="quiet">
        {(page - 1) * pageSize + 1} to {to} of {total}
      </span>
      {page > 1 && (
        <a class="button" href={linkFor(page - 1)}>
          Previous
        </a>
      )}
      {to < total && (
        <a class="button" href={linkFor(page + 1)}>
          Next
        </a>
      )}
    </nav>
  )
}
