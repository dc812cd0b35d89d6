/** Lays out the results of a run as a table for the manual. */
export function markdownOf(head: readonly string[], cells: readonly (readonly string[])[]): string {
  const lines = [head, head.map(() => '---'), ...cells]
  return lines.map((line) => `| ${line.join(' | ')} |`).join('\n')
}
