/** Finds the other changes that hold a value or a text of one that is to be redacted (docs/operating/redaction.md). */
import {
  isLayoutPath,
  isSystemPath,
  type Hex16,
  type Path,
  type Revision,
} from '../../core/approval/index.js'
import { canonicalText, type Json, type JsonObject } from '../../core/signing/index.js'
import { CountersignError } from '../../base/errors.js'
import { mapInSteps, type Steps } from '../../base/steps.js'
import { valueIn, writtenAt, type WrittenContent } from '../differences/index.js'
import { readRevisions, scanPast, type Past, type PastRevision } from './past.js'

export interface ChangeCopy {
  readonly changeId: Hex16
  /** Where it holds the same values. */
  readonly paths: readonly Path[]
  /** Its title or reason repeats the title, or a line of the reason, as that of a promotion does. */
  readonly isQuoting: boolean
}

export interface FoundCopies {
  /** Newest first. An empty page does not mean the end. */
  readonly copies: readonly ChangeCopy[]
  /** The `before` of the next page, or null on the last one. */
  readonly next: Revision | null
}

/** Each scan has some hundred changes. A page ends early, so that a caller who runs out of time keeps what was found. */
const scansInPage = 8

/** A shorter text at another path is more likely a common word than a copy. */
const copiedLengthMin = 8

/** Searches every state and revision. Only a change itself shows its earlier revisions, so all are read. */
export function* findCopies(now: Past, changeId: Hex16, before?: Revision): Steps<FoundCopies> {
  const own = yield* readRevisions(now, changeId)
  if (own.length === 0) {
    const message = `There is no change ${changeId} that you may read.`
    throw new CountersignError('UNKNOWN_CHANGE', message, { details: { changeId } })
  }
  const marks = new Set((yield* markedWritesOf(own)).flatMap((write) => write.marks))
  const texts = [...new Set(textsOf(own).flatMap(quotableOf))]
  const copies: ChangeCopy[] = []
  let next = before ?? null
  for (let scan = 0; scan < scansInPage && (scan === 0 || next !== null); scan += 1) {
    const scanned = scanPast(now, next ?? undefined)
    yield 0
    for (const other of scanned.changes) {
      if (other.changeId === changeId || other.paths.every(isSystemPath)) continue
      const revisions = yield* readRevisions(now, other.changeId)
      const writes = yield* markedWritesOf(revisions)
      const same = writes.filter((write) => write.marks.some((mark) => marks.has(mark)))
      const paths = [...new Set(same.map(({ path }) => path))]
      const isQuoting = yield* quotesSome(revisions, texts)
      if (paths.length > 0 || isQuoting) copies.push({ changeId: other.changeId, paths, isQuoting })
    }
    next = scanned.next
  }
  return { copies, next }
}

function textsOf(revisions: readonly PastRevision[]): readonly string[] {
  return revisions.flatMap(({ body, rationale = '' }) => [body.title, rationale])
}

function* quotesSome(revisions: readonly PastRevision[], texts: readonly string[]): Steps<boolean> {
  for (const own of textsOf(revisions).map(withoutPaths)) {
    if ((yield* mapInSteps(texts, (text) => own.includes(text))).includes(true)) return true
  }
  return false
}

/** A promotion moves the paths in a title to its own environment. */
const withoutPaths = (text: string): string => text.replace(/(?<![\w/.~:-])\/\S+/g, '/')

/** A title that quotes another one may have lost its end. */
const quotedLengthMax = 100

function quotableOf(text: string): readonly string[] {
  return withoutPaths(text)
    .split('\n')
    .map((line) => line.trim().slice(0, quotedLengthMax))
    .filter(({ length }) => length >= copiedLengthMin)
}

type Write = readonly [Path, WrittenContent]

export function writesOf({
  body,
  values,
}: Pick<PastRevision, 'body' | 'values'>): readonly Write[] {
  return [...writtenAt(body.ops, values), ...writtenAt(body.rollback?.ops ?? [], values)]
}

interface MarkedWrite {
  readonly path: Path
  readonly marks: readonly string[]
}

function* markedWritesOf(revisions: readonly PastRevision[]): Steps<readonly MarkedWrite[]> {
  const marked: MarkedWrite[] = []
  for (const write of revisions.flatMap(writesOf)) {
    marked.push({ path: write[0], marks: marksOf(write) })
    yield 0
  }
  return marked
}

/** Two writes share a mark if they put the same value at the same path, or have the same long text anywhere. */
function marksOf([path, content]: Write): readonly string[] {
  if (content.kind === 'sealed') return [`sealed ${content.ciphertext}`]
  const value = isLayoutPath(path) ? undefined : valueIn(content)
  if (value === undefined || value === null || typeof value === 'boolean') return []
  const texts = textsIn(value).filter(({ length }) => length >= copiedLengthMin)
  return [`${path} ${canonicalText(value)}`, ...texts.map((text) => `text ${text}`)]
}

function textsIn(value: Json): readonly string[] {
  if (typeof value !== 'object' || value === null) return [String(value)]
  return Object.values<Json>(value as JsonObject).flatMap(textsIn)
}
