/**
 * Derives the ids of an import's changes. So an import recognises its own changes, and of two concurrent runs only one
 * proposes, because an id can be used only once. Of the 32 hex digits, half identify the change and half the import.
 *
 * Ids are public. The id of an open change follows from its content. That would confirm a guess at restricted values,
 * so such changes are only numbered.
 */
import { isOpen, type Readership, type Revision } from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import { shortId } from '../../../base/short-id.js'
import type { ChangeView, DiffView } from '../../../domain/queries/index.js'
import { canonicalText, sha256OfText, type Json } from '../../../core/signing/index.js'
import { lookUpDerivedId } from '../../../client/changes/index.js'
import {
  diffOps,
  openRevision,
  type CountersignClient,
  type OpenedRevision,
} from '../../../client/api/index.js'
import { contentLine, exactLine } from '../../../domain/differences/index.js'

/** Identifies an import: the same prefix and source mean the same import. */
export interface ImportOrigin {
  readonly below: string
  readonly source: string
}

interface ImportRun extends ImportOrigin {
  readonly clusterId: string
  readonly person: string
  readonly readership: Readership
  /** The latest write under the prefix. The numbers start again after each. */
  readonly lastWrite: Revision
  /** The open changes that the run has compared with the files. Their ids do not tell two secrets apart. */
  readonly compared?: ReadonlySet<string>
}

/** How many used ids are tried for one change. */
const timesMax = 200

/** Gives out the ids for one run. */
export class ImportIds {
  readonly #client: Pick<CountersignClient, 'getChange'>
  readonly #run: ImportRun
  #numbered = 0

  constructor(client: Pick<CountersignClient, 'getChange'>, run: ImportRun) {
    this.#client = client
    this.#run = run
  }

  /** Returns an unused id. Throws WRONG_REVISION if another run by the same person has just proposed the same content. */
  async next(diff: readonly DiffView[]): Promise<string | undefined> {
    const { clusterId, person, readership } = this.#run
    const isRestricted = diff.some(({ path }) => readership.of(path).lists.length > 0)
    const content = digestOf(diff)
    for (let time = 0; time < timesMax; time += 1) {
      const changeId = isRestricted ? this.#nextNumbered() : idOfContent(content, this.#run, time)
      const found = await lookUpDerivedId(this.#client, changeId)
      if (found === 'free') return changeId
      // Another person may import the same file, and a revised change has different content. Neither is a duplicate.
      if (found === 'taken' || !isOpen(found) || found.author !== person || found.revision > 1)
        continue
      if (this.#run.compared?.has(changeId) === true) continue
      if (isRestricted && digestOf(writesIn(openRevision(found, { clusterId }))) !== content)
        continue
      throw new CountersignError(
        'WRONG_REVISION',
        `Change ${shortId(changeId)} already has the same content.`,
      )
    }
    return undefined
  }

  #nextNumbered(): string {
    const { below, source, person, lastWrite } = this.#run
    this.#numbered += 1
    return numberedId(halfId([below, source, person, lastWrite, this.#numbered]), this.#run)
  }
}

/** Reports whether this import proposed the change, and nobody has given it other content since. */
export function isMadeBy(
  origin: ImportOrigin,
  { changeId, revision }: ChangeView,
  diff: readonly DiffView[],
): boolean {
  if (numberedId(changeId.slice(0, halfDigits), origin) === changeId) return revision === 1
  const content = digestOf(diff)
  for (let time = 0; time < timesMax; time += 1) {
    if (idOfContent(content, origin, time) === changeId) return true
  }
  return false
}

/** Reports whether an import of this source gave out the id, whatever the change holds now. */
export function isOfSource(changeId: string, origin: ImportOrigin): boolean {
  const what = changeId.slice(0, halfDigits)
  return [numberedId(what, origin), what + halfId([what, origin.source])].includes(changeId)
}

/** Reports whether an import under this prefix gave out the id, whatever its source was. Numbered ids do not tell. */
export function isOfPrefix(changeId: string, below: string, diff: readonly DiffView[]): boolean {
  const what = changeId.slice(0, halfDigits)
  const content = digestOf(diff)
  for (let time = 0; time < timesMax; time += 1) {
    if (idOfContent(content, { below, source: '' }, time).startsWith(what)) return true
  }
  return false
}

/** Returns what a revision writes, with its signed base. */
export function writesIn({ body, values }: OpenedRevision): readonly DiffView[] {
  const base = new Map(body.base.map((each) => [each.path, each.modRevision]))
  return diffOps({ ops: body.ops, values }, { entries: new Map() }).map((item) => ({
    ...item,
    modRevision: base.get(item.path) ?? 0,
  }))
}

export function writtenBy({ after }: Pick<DiffView, 'after'>): string {
  return contentLine(after ?? { kind: 'deleted' })
}

/** Unlike {@link writtenBy}, it tells two sealed values apart. */
export function exactlyWrittenBy({ after }: Pick<DiffView, 'after'>): string {
  return exactLine(after ?? { kind: 'deleted' })
}

function digestOf(diff: readonly DiffView[]): string {
  const lines = diff.map((item) => [item.path, item.modRevision, writtenBy(item)])
  return sha256OfText(canonicalText(lines.sort(([a = ''], [b = '']) => (a < b ? -1 : 1))))
}

function idOfContent(content: string, { below, source }: ImportOrigin, time: number): string {
  const what = halfId(['import', below, content, time])
  return what + halfId([what, source])
}

function numberedId(what: string, { below, source }: ImportOrigin): string {
  return what + halfId([what, below, source])
}

const halfDigits = 16

function halfId(value: Json): string {
  return sha256OfText(canonicalText(value)).slice(0, halfDigits)
}
