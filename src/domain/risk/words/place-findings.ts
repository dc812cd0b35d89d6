/**
 * Attaches risk findings to the lines of a diff. A finding names only its path, but one about a member of the value
 * begins its message with that member: `tls.verify: true -> false ...`, `listeners[0].port ...`.
 */
import type { Finding } from '../index.js'
import { isOfCheck, type CheckFinding } from '../../checks/index.js'
import type { ContentDifference, DiffLine } from '../../differences/index.js'

interface AnnotatedLine extends DiffLine {
  readonly findings: readonly Finding[]
}

export interface PlacedFindings {
  /** `folded` holds unchanged lines. A line with a finding is never folded. */
  readonly rows: readonly (AnnotatedLine | { readonly folded: readonly DiffLine[] })[]
  /** Findings about the value as a whole. */
  readonly rest: readonly Finding[]
}

export function placeFindings(
  { form, rows }: ContentDifference,
  findings: readonly Finding[],
): PlacedFindings {
  const lines = rows.flatMap((row) => ('leftOut' in row ? row.lines : row))
  const members = form === 'text' || findings.length === 0 ? [] : membersOn(lines)
  const byLine = new Map<DiffLine, readonly Finding[]>()
  const rest: Finding[] = []
  for (const finding of findings) {
    const line = !isOfCheck(finding)
      ? lineAbout(finding, members)
      : form === 'text'
        ? lines.filter(({ mark }) => mark !== '-')[(finding.line ?? 0) - 1]
        : lineOfCheck(finding, members)
    if (line === undefined) rest.push(finding)
    else byLine.set(line, [...(byLine.get(line) ?? []), finding])
  }
  const annotated = (line: DiffLine): AnnotatedLine => ({
    ...line,
    findings: byLine.get(line) ?? [],
  })
  const unfolded = (equal: readonly DiffLine[]): PlacedFindings['rows'] => {
    const at = equal.findIndex((line) => byLine.has(line))
    const line = equal[at]
    if (line === undefined) return equal.length > 1 ? [{ folded: equal }] : equal.map(annotated)
    return [...unfolded(equal.slice(0, at)), annotated(line), ...unfolded(equal.slice(at + 1))]
  }
  return {
    rows: rows.flatMap((row) => ('leftOut' in row ? unfolded(row.lines) : annotated(row))),
    rest,
  }
}

interface MemberLine {
  /** The member's path: names and list positions, joined by dots. */
  readonly member: string
  readonly line: DiffLine
}

/** Returns the line of the innermost member that the message names, preferring the new value to the old. */
export function lineAbout(
  { message }: Finding,
  members: readonly MemberLine[],
): DiffLine | undefined {
  const named = message.replace(/\[(\d+)\]/g, '.$1').replace(/^\./, '')
  let best: MemberLine | undefined
  for (const each of members) {
    const { member } = each
    const isNamed = named.startsWith(member) && /^[:. ]/.test(named.slice(member.length))
    if (isNamed && member.length >= (best?.member.length ?? 0)) best = each
  }
  return best?.line
}

/** A check has seen only the new value. The lines of a text follow the line with its name. */
export function lineOfCheck(
  { member = '', line = 0 }: CheckFinding,
  members: readonly MemberLine[],
): DiffLine | undefined {
  const current = members.filter((each) => each.line.mark !== '-')
  const own = current.filter((each) => each.member === member)
  // An item of a list in YAML has no line but that of its first member.
  return (own[line] ?? own[0] ?? current.find((each) => each.member.startsWith(`${member}.`)))?.line
}

/** Lists the members of the old value, then those of the new. */
function membersOn(lines: readonly DiffLine[]): readonly MemberLine[] {
  return ['+', '-'].flatMap((other) => membersIn(lines.filter(({ mark }) => mark !== other)))
}

/** Parses the layout of content.ts: one member per line, two spaces per level. */
function membersIn(lines: readonly DiffLine[]): readonly MemberLine[] {
  const names: string[] = []
  return lines.flatMap((line) => {
    const text = line.parts.map((part) => part.text).join('')
    const [, indent = '', closing, name] =
      /^( *)(?:([\]}])|"((?:[^"\\]|\\.)*)": )?/.exec(text) ?? []
    const level = Math.floor(indent.length / 2) - 1
    if (level < 0 || closing !== undefined) return []
    const position = Number(names[level] ?? -1) + 1
    names.splice(level, Infinity, name ?? String(position))
    return { member: names.join('.'), line }
  })
}
