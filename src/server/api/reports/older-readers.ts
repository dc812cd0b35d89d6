/**
 * Refuses to propose or approve what a running reader is too old to verify (docs/operating/upgrading.md#older-readers).
 * Such a change would stop the reader, and keep its replicas from starting.
 */
import {
  decodeBody,
  featureLevelMax,
  isAtOrBelow,
  isOpen,
  isWithin,
  listOfPart,
  pathsOfStanding,
  serviceScopeOf,
  standingPathOf,
  standingWrittenBy,
  type Path,
  type Person,
  type ProposeBody,
} from '../../../core/approval/index.js'
import { isGoverning } from '../../../core/audit/index.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { paced } from '../../../base/pacing.js'
import type { Steps } from '../../../base/steps.js'
import { counted } from '../../../base/wording.js'
import { readerName } from '../../../domain/wording/review/index.js'
import type { MachineReads, ReaderFinding } from '../../../domain/queries/index.js'
import { payloadWord, type Envelope, type Json } from '../../../core/signing/index.js'
import type { Command } from '../../../core/state-machine/index.js'
import { decodeProposal } from './decode-proposal.js'
import type { SubmitCheck } from './submit-checks.js'

export type OlderReadersReads = Pick<
  MachineReads,
  'change' | 'filterFor' | 'get' | 'history' | 'outline' | 'preview'
>

/** The part of a proposal that readers from before feature level 16 do not know. */
interface NewFeature {
  readonly name: string
  readonly paths: readonly Path[]
  /** Anybody can claim to be old. That must not be enough to disarm a kill switch, or to hold up everyday work. */
  readonly needsKey: boolean
  /** Nor may a person or a pipeline disarm a kill switch, by leaving an old `watch` running. */
  readonly needsService?: boolean
  /** A reader of this path has stopped already, so refusing would not help it. */
  readonly stoppedAt?: Path
  readonly alternative: string
}

const namesMax = 5
const checkedWords: readonly (string | null)[] = ['propose', 'approve', 'activate']

export class OlderReadersCheck implements SubmitCheck {
  readonly #readers: () => readonly ReaderFinding[]
  readonly #reads: OlderReadersReads
  readonly #wallMs: () => number

  constructor(
    readers: () => readonly ReaderFinding[],
    reads: OlderReadersReads,
    wallMs: () => number,
  ) {
    this.#readers = readers
    this.#reads = reads
    this.#wallMs = wallMs
  }

  mayApply(command: Command): boolean {
    if (command.kind !== 'submit' || this.#readers().length === 0) return false
    return checkedWords.includes(payloadWord(command.envelope.type))
  }

  /** Returns null for all that the state machine refuses, so only somebody who may sign learns who reads the paths. */
  *refusalOf(command: Command): Steps<Refusal | null> {
    if (command.kind !== 'submit' || !this.mayApply(command)) return null
    const feature = yield* paced(() => this.#featureAskedBy(command.envelope))
    if (feature === undefined) return null
    const { result } = yield* paced(() => this.#reads.preview(command, this.#wallMs()))
    if (result.kind !== 'accepted') return null
    const names = (yield* this.#stoppedBy(feature)).map(placedName)
    if (names.length === 0) return null
    // "The reader shop" comes before "An anonymous reader", so that callers without a key cannot hide it.
    const distinct = [...new Set(names)].sort((a, b) => (a < b ? 1 : -1))
    const more = distinct.length - namesMax
    const sentences = [
      ...distinct.slice(0, namesMax).map((name) => `${name} runs version 0.3 or older.`),
      ...(more > 0 ? [`The same holds for ${counted(more, 'more reader')}.`] : []),
      `That version stops at ${feature.name}, and then cannot start again.`,
    ]
    return refusal('LEVEL_UNSUPPORTED', sentences.join(' '), {
      next: `Upgrade or stop each of them, and try again a minute later. ${feature.alternative} See docs/operating/upgrading.md#older-readers.`,
    })
  }

  /** Returns a reader that the proposal would stop, also if its word is not enough to refuse it. */
  *endangeredBy(body: ProposeBody): Steps<ReaderFinding | undefined> {
    const feature = yield* paced(() => this.#featureOf(body))
    return feature && (yield* this.#stoppedBy({ ...feature, needsKey: false }))[0]
  }

  /** A message that is sent again after it has had its effect asks for nothing, and must get its first answer. */
  #featureAskedBy(envelope: Envelope): NewFeature | undefined {
    const decoded = decodeBody(envelope, featureLevelMax)
    if (decoded.kind !== 'ok') return undefined
    const { word, body } = decoded.signed
    if (word !== 'propose' && word !== 'approve' && word !== 'activate') return undefined
    const change = this.#reads.change(body.changeId, undefined, 'latest')
    const latest = change?.revisions.at(-1)
    const known = latest && decodeProposal(latest.envelope)
    if (word === 'propose')
      return body.revision > (known?.revision ?? 0) ? this.#featureOf(body) : undefined
    return change && known && isOpen(change) ? this.#featureOf(known) : undefined
  }

  #featureOf({ kind, ops, base, standing, lasts }: ProposeBody): NewFeature | undefined {
    const paths = ops.map(({ path }) => path)
    if (standing !== undefined) {
      return {
        name: 'a pre-approved change',
        paths,
        needsKey: true,
        needsService: true,
        stoppedAt: standingPathOf(standing),
        alternative: 'Until then, make this an ordinary change or an emergency.',
      }
    }
    if (lasts !== undefined) {
      return {
        name: 'a temporary change',
        paths,
        needsKey: kind === 'emergency',
        alternative: 'Until then, propose the change without an end, and undo it yourself.',
      }
    }
    const approval = standingWrittenBy(ops)
    if (approval !== undefined) {
      const [path = ''] = paths
      const current = standingWrittenBy([{ path, value: this.#valueAt(path) ?? null }])
      // A renewal adds no path, so nobody can make a kill switch expire.
      const covered = new Set(current && [path, ...pathsOfStanding(current)])
      return {
        name: 'a standing approval or its first use',
        paths: [path, ...pathsOfStanding(approval)].filter((one) => !covered.has(one)),
        needsKey: false,
        alternative: 'Until then, change these values with the usual approvals.',
      }
    }
    const newParts = base.filter(
      ({ path, modRevision }) => modRevision === 0 && listOfPart(path) !== undefined,
    )
    if (kind !== 'config' || newParts.length === 0) return undefined
    return {
      name: 'a list whose secrets are sealed one by one',
      paths: newParts.map(({ path }) => path),
      needsKey: true,
      alternative: 'Until then, seal the whole list.',
    }
  }

  *#stoppedBy(feature: NewFeature): Steps<readonly ReaderFinding[]> {
    const all = this.#readers()
    const placed = new Set(all.flatMap(({ person, prefix }) => (prefix ? (person ?? []) : [])))
    const stopped: ReaderFinding[] = []
    for (const reader of all) {
      if (reader.prefix === undefined && placed.has(reader.person ?? '')) continue
      if (yield* paced(() => this.#isStopped(reader, feature))) stopped.push(reader)
      yield feature.paths.length
    }
    return stopped
  }

  #isStopped(
    reader: ReaderFinding,
    { paths, needsKey, needsService = false, stoppedAt }: NewFeature,
  ): boolean {
    const prefixes = this.#prefixesOf(reader)
    const filter = this.#reads.filterFor(reader.person ?? null)
    // The proof of any later change can need a group or a policy.
    const needs = (path: Path): boolean =>
      prefixes.some(
        (prefix) => isGoverning(path) || (isAtOrBelow(path, prefix) && filter.sees(path)),
      )
    if (stoppedAt !== undefined && needs(stoppedAt)) return false
    const read = paths.filter(needs)
    const [first] = read
    if (first === undefined || this.#stopsAlready(first)) return false
    if (!needsKey) return true
    if (needsService && this.#personOf(reader.person)?.kind !== 'service') return false
    // Behind an edge, both need a key. A service speaks only for its own scope.
    const speakers = [reader.person, reader.through ?? reader.person].map((id) =>
      this.#personOf(id),
    )
    return read.some((path) =>
      speakers.every(
        (one) => one?.status === 'active' && isWithin(serviceScopeOf(one) ?? ['/'], path),
      ),
    )
  }

  /** Refusing an extension, or a second use, would help no reader, and would let anybody force an end. */
  #stopsAlready(path: Path): boolean {
    const [last] = this.#reads.history(path, { limit: 1 })
    const writer = last && this.#reads.outline(last.changeId)
    if (writer?.state !== 'ACTIVE') return false
    return writer.standing !== undefined || writer.end?.state === 'running'
  }

  /** A call for a single receipt names no prefix, and nodes and edges of version 0.4 pass none on. */
  #prefixesOf({ prefix, isEdge, person }: ReaderFinding): readonly string[] {
    if (prefix !== undefined) return [prefix]
    return isEdge === true ? ['/'] : (serviceScopeOf(this.#personOf(person)) ?? [])
  }

  #personOf(id: string | undefined): Person | undefined {
    return id === undefined ? undefined : (this.#valueAt(`/sys/people/${id}`) as Person | undefined)
  }

  #valueAt(path: Path): Json | undefined {
    const content = this.#reads.get(path)?.content
    return content?.kind === 'value' ? content.value : undefined
  }
}

function placedName(reader: ReaderFinding): string {
  const { person, host, through } = reader
  const at = person === undefined || host === undefined ? '' : ` at ${host}`
  return `${readerName(reader)}${at}${through === undefined ? '' : `, behind the edge ${through},`}`
}
