/** Means and variances of the columns of a table. */

export interface Moments {
  readonly means: readonly number[]
  readonly variances: readonly number[]
}

export function momentsOf(rows: readonly (readonly number[])[]): Moments {
  const columns = (rows[0] ?? []).map((_, at) => rows.map((row) => row[at]!))
  const means = columns.map((column) => sum(column) / column.length)
  return {
    means,
    variances: columns.map((column, at) => {
      const squares = column.map((value) => (value - means[at]!) * (value - means[at]!))
      return sum(squares) / column.length
    }),
  }
}

/** Scales each column to mean 0 and deviation 1. A constant column becomes 0. */
export function standardised(rows: readonly (readonly number[])[]): number[][] {
  const { means, variances } = momentsOf(rows)
  return rows.map((row) =>
    row.map((value, at) => (value - means[at]!) / Math.sqrt(variances[at]! || 1)),
  )
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0)
}
