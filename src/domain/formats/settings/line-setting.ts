/** What the readers of line-based formats return. */
import type { Quote } from '../../../core/approval/index.js'

/** A part of a text, from the offset `start` to before `end`. */
export interface LineSpan {
  readonly start: number
  readonly end: number
}

export interface LineSetting {
  /** The INI section, or empty before the first one. */
  readonly section: string
  readonly name: string
  readonly text: string
  /** A quoted value is always a string. */
  readonly isQuoted: boolean
  /** The quotes around the value. Only INI tells them, because only its readers may keep them. */
  readonly quote?: Quote
  /** What `.env` expands in the value. Absent if nothing in it looks like a variable. */
  readonly expands?: readonly string[]
  /** The line number, from 1. */
  readonly line: number
  /** Where the value is, with its quotes. */
  readonly span: LineSpan
  /** The comment after the value. Only `.env` has one. */
  readonly comment?: string
  /** The name has no value, as a switch of MySQL has none. */
  readonly isAlone?: true
}

export interface EmptySection {
  readonly section: string
  readonly line: number
}

export interface OddLine {
  readonly line: number
  readonly why: string
  /** The fault is a special space, and `why` says which. */
  readonly namesSpace?: boolean
}

export interface ReadLines {
  readonly settings: readonly LineSetting[]
  readonly odd: readonly OddLine[]
  /** The lines that are read, but perhaps not as their author expects. */
  readonly warnings: readonly OddLine[]
  /** Some programs merge two sections of one name, and for others they are two things, such as two peers. */
  readonly repeatedSections?: readonly OddLine[]
  /** The line of each section's header in INI. */
  readonly headers?: ReadonlyMap<string, number>
  /** The sections of INI that have no settings. */
  readonly emptySections?: readonly EmptySection[]
}
