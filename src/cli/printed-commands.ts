/**
 * Makes the commands that are printed name their cluster. Advice is worded in hundreds of places, and by the nodes, which
 * cannot know whether a user has several clusters. So it is completed on its way out.
 */
import { markValues } from './layout/fit-lines.js'
import { withoutColours } from './layout/width.js'

/** These need no cluster, create its folder, or run on a machine that has another list of clusters. */
const runElsewhere = new RegExp(
  `^(${[
    'admission|agent|completion|edge|exec|federate|gate|help|init|join|mcp|verify-artifact|version|witness',
    'audit verify|key new|key request|key ack --node|node --config|restore sign',
  ].join('|')})(?![\\w-])`,
)

/** A command begins a line, a clause or a piece of code. */
const lead = /(^ *|^ *\d\. |: +|[`(]|\b(run|then|or|with) )$/

/** `option` returns `--cluster ID`, or nothing. It is called only if there is a command. Values stay as they are. */
export function nameCluster(texts: readonly string[], option: () => string): readonly string[] {
  if (!texts.some((text) => text.includes('countersign '))) return texts
  const named = option()
  if (named === '') return texts
  const lines = texts.flatMap((text) => text.split('\n'))
  const isValue = markValues(lines)
  return lines.map((line, at) => (isValue[at] === true ? line : withOption(line, named)))
}

function withOption(line: string, option: string): string {
  return line.replace(/countersign (?=[a-z])/g, (program, at: number) => {
    const before = withoutColours(line.slice(0, at))
    const [command = ''] = line.slice(at + program.length).split(/`|countersign /)
    const isKept =
      !lead.test(before) ||
      isQuoted(before) ||
      runElsewhere.test(command) ||
      / --(dir|cluster) /.test(command)
    return isKept ? program : `${program}${option} `
  })
}

/** True in a row about a path, and within quotes, where somebody's own text stands. */
function isQuoted(before: string): boolean {
  return /^ *\//.test(before) || before.replace(/\\./g, '').split('"').length % 2 === 0
}
