/** Adds, removes and moves entries that have whole lines to themselves: settings, items and sections. */
import { unmovedOf } from './match.js'
import {
  applyEdits,
  insert,
  replace,
  type SourceEdit,
  type EditedSource,
  type LineSpan,
} from './source.js'

/** An entry as it should be. */
export interface LineEntry {
  /** Its position among the old entries, unless it is new. */
  readonly from: number | undefined
  readonly text: string
}

interface Room {
  /** The comments before this offset belong to something else. */
  readonly start: number
  /** Where entries go if there were none. The default is `start`. */
  readonly firstAt?: number
  /** Blank lines stand between the entries. */
  readonly isSpaced?: boolean
}

/**
 * A moved entry takes along the comment lines right above it. A removed one leaves all comment lines behind, because
 * nothing tells its description from a heading or from a setting that is commented out.
 */
export function arrangeLines(
  source: EditedSource,
  old: readonly LineSpan[],
  entries: readonly LineEntry[],
  room: Room,
): readonly SourceEdit[] {
  const origins = entries.map(({ from }) => from)
  const kept = new Set(origins)
  const unmoved = unmovedOf(origins)
  const blocks = old.map(({ start, end }, at) => ({
    start,
    end,
    top: source.startOfComments(start, old[at - 1]?.end ?? room.start),
  }))
  const isBlank = (offset: number): boolean => offset < 0 || source.lineAt(offset).kind === 'blank'
  const standsApart = ({ top, end }: (typeof blocks)[number]): boolean =>
    isBlank(top - 1) && isBlank(end)
  const firstUnmoved = old.findIndex((_, at) => unmoved.has(at))
  const edits: SourceEdit[] = []

  for (const [at, block] of blocks.entries()) {
    if (unmoved.has(at)) continue
    const span = { start: block.top, end: block.end }
    const left = kept.has(at) ? '' : source.commentLinesIn(span)
    edits.push(replace(span, left))
    if (left !== '' || !standsApart(block) || !(kept.has(at) || room.isSpaced === true)) continue
    const gap = at < firstUnmoved || block.top === 0 ? block.end : block.top - 1
    edits.push(replace(source.lineAt(gap), ''))
  }

  let isAhead = firstUnmoved !== -1
  let next = (isAhead ? blocks[0]?.top : blocks.at(-1)?.end) ?? room.firstAt ?? room.start
  for (const [at, { from = -1, text }] of entries.entries()) {
    const block = blocks[from]
    if (block !== undefined && unmoved.has(from)) {
      edits.push(replace(block, text))
      isAhead = false
      next = block.end
      continue
    }
    const isSpaced = block === undefined ? room.isSpaced === true : standsApart(block)
    const gap = isSpaced && (isAhead || at > 0 || !isBlank(next - 1)) ? '\n' : ''
    const lines = block === undefined ? text : source.text.slice(block.top, block.start) + text
    edits.push(insert(next, isAhead ? lines + gap : gap + lines))
  }
  return edits
}

/** A section of INI or TOML. */
export interface Section {
  readonly header: LineSpan
  readonly settings: readonly LineSpan[]
}

/** A section as it should be. `text` is the header of a new one. */
export interface SectionEntry extends LineEntry {
  readonly settings: readonly LineEntry[]
}

/** Returns the whole text. A section reaches to the comments above the next header. */
export function arrangeSections(
  source: EditedSource,
  old: { readonly settings: readonly LineSpan[]; readonly sections: readonly Section[] },
  wanted: { readonly settings: readonly LineEntry[]; readonly sections: readonly SectionEntry[] },
): string {
  const endBefore = (next: Section | undefined): number => {
    let end = next === undefined ? source.text.length : source.startOfComments(next.header.start, 0)
    while (end > 0 && source.lineAt(end - 1).kind === 'blank') end = source.lineAt(end - 1).start
    return end
  }
  const spans = old.sections.map(({ header }, at) => ({
    start: header.start,
    end: endBefore(old.sections[at + 1]),
  }))
  const sections = wanted.sections.map(({ from, text, settings }): LineEntry => {
    const section = old.sections[from ?? -1]
    const span = spans[from ?? -1]
    if (section === undefined || span === undefined) {
      return { from, text: text + settings.map((setting) => setting.text).join('') }
    }
    const edits = arrangeLines(source, section.settings, settings, { start: section.header.end })
    return { from, text: source.slice(span, edits) }
  })
  const topEnd = endBefore(old.sections[0])
  const needsGap = topEnd === 0 && wanted.settings.length > 0 && sections.length > 0
  return applyEdits(source.text, [
    ...arrangeLines(source, old.settings, wanted.settings, { start: 0, firstAt: topEnd }),
    insert(topEnd, needsGap ? '\n' : ''),
    ...arrangeLines(source, spans, sections, { start: topEnd, isSpaced: true }),
  ])
}
