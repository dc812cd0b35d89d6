/** Batch logistic regression by Newton's method. It is a baseline, and fits a new cluster's risk model. */

export interface LogisticFit {
  readonly weights: readonly number[]
  readonly bias: number
}

/** Minimises the summed loss plus half the squared weights, as scikit-learn does by default. */
export function fitLogistic(
  rows: readonly (readonly number[])[],
  labels: readonly boolean[],
): LogisticFit {
  const width = (rows[0]?.length ?? 0) + 1
  let solution = new Array<number>(width).fill(0)
  for (let round = 0; round < 50; round += 1) {
    const gradient = solution.map((weight, at) => (at === width - 1 ? 0 : weight))
    const hessian = solution.map((_, at) =>
      solution.map((_each, other) => (at === other && at < width - 1 ? 1 : 0)),
    )
    rows.forEach((row, n) => {
      const inputs = [...row, 1]
      const logOdds = inputs.reduce((sum, input, at) => sum + input * solution[at]!, 0)
      const chance = 1 / (1 + Math.exp(-logOdds))
      const error = chance - (labels[n] === true ? 1 : 0)
      const curvature = chance * (1 - chance)
      for (let at = 0; at < width; at += 1) {
        gradient[at]! += error * inputs[at]!
        const line = hessian[at]!
        for (let other = 0; other < width; other += 1) {
          line[other]! += curvature * inputs[at]! * inputs[other]!
        }
      }
    })
    const step = solve(hessian, gradient)
    solution = solution.map((weight, at) => weight - step[at]!)
    if (Math.max(...step.map(Math.abs)) < 1e-8) break
  }
  return { weights: solution.slice(0, -1), bias: solution.at(-1) ?? 0 }
}

/** Solves a linear system by Gauss-Jordan elimination with partial pivoting. */
function solve(matrix: readonly (readonly number[])[], right: readonly number[]): number[] {
  const lines = matrix.map((line, at) => [...line, right[at]!])
  for (let column = 0; column < lines.length; column += 1) {
    const rest = lines.slice(column).map((line) => Math.abs(line[column]!))
    const pivot = column + rest.indexOf(Math.max(...rest))
    ;[lines[column], lines[pivot]] = [lines[pivot]!, lines[column]!]
    const own = lines[column]!
    lines.forEach((line, at) => {
      if (at === column) return
      const factor = line[column]! / own[column]!
      for (let cell = column; cell <= lines.length; cell += 1) line[cell]! -= factor * own[cell]!
    })
  }
  return lines.map((line, at) => line[lines.length]! / line[at]!)
}
