/** Lays out results so that they read well in a terminal and can be pasted into the manual. */

type Cells = readonly string[]

export function markdownTable(head: Cells, body: readonly Cells[]): readonly string[] {
  const widths = head.map((_, at) =>
    Math.max(...[head, ...body].map((cells) => cells[at]?.length ?? 0)),
  )
  return [head, widths.map((width) => '-'.repeat(width)), ...body].map(
    (cells) => `| ${cells.map((cell, at) => cell.padEnd(widths[at] ?? 0)).join(' | ')} |`,
  )
}
