/** Puts the new lines of a setting right after its old ones, where several settings change in a row. */
import type { DiffLine } from '../../differences/index.js'

type SettingLine = DiffLine & { readonly path: string | undefined }

/** Each side keeps its order, so the result is still a diff of the two files. */
export function pairBySetting<Line extends SettingLine>(lines: readonly Line[]): readonly Line[] {
  const hunks: Line[][] = []
  for (const [at, line] of lines.entries()) {
    if (at === 0 || line.mark === ' ' || lines[at - 1]?.mark === ' ') hunks.push([])
    hunks.at(-1)?.push(line)
  }
  return hunks.flatMap(pairHunk)
}

function pairHunk<Line extends SettingLine>(hunk: readonly Line[]): readonly Line[] {
  const added = hunk.filter(({ mark }) => mark === '+')
  const ends = new Map(added.map(({ path }, at) => [path, at + 1]))
  let taken = 0
  const paired = hunk
    .filter(({ mark }) => mark !== '+')
    .flatMap((line, at, removed) => {
      if (line.path === undefined || line.path === removed[at + 1]?.path) return [line]
      const from = taken
      taken = Math.max(taken, ends.get(line.path) ?? 0)
      return [line, ...added.slice(from, taken)]
    })
  return [...paired, ...added.slice(taken)]
}
