import type { ComponentChildren } from 'preact'

export interface Column<Row> {
  readonly title: string
  readonly of: (row: Row) => ComponentChildren
  readonly isNumber?: boolean
}

/** The first column is the row header. On a phone each row becomes a card with labelled cells. */
export function Table<Row>({
  label,
  columns,
  rows,
  keyOf,
}: {
  readonly label: string
  readonly columns: readonly Column<Row>[]
  readonly rows: readonly Row[]
  readonly keyOf: (row: Row) => string
}) {
  const [first, ...others] = columns
  if (first === undefined) return null
  return (
    <table aria-label={label}>
      <thead>
        <tr>
          {columns.map(({ title, isNumber }) => (
            <th key={title} scope="col" class={isNumber === true ? 'number' : undefined}>
              {title}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map((row) => (
          <tr key={keyOf(row)}>
            <th scope="row">{first.of(row)}</th>
            {others.map(({ title, of, isNumber }) => (
              <td key={title} data-label={title} class={isNumber === true ? 'number' : undefined}>
                {of(row)}
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  )
}

export function Facts({
  label,
  class: look = 'facts',
  rows,
}: {
  readonly label: string
  readonly class?: string
  readonly rows: readonly (readonly [name: string, value: ComponentChildren] | null)[]
}) {
  return (
    <dl class={look} aria-label={label}>
      {rows.map((row, at) =>
        row === null ? null : (
          <div key={at}>
            <dt>{row[0]}</dt>
            <dd>{row[1]}</dd>
          </div>
        ),
      )}
    </dl>
  )
}
