/** Checks one environment, library or file of a reader. Nothing that is found may reveal a restricted value. */
import {
  isLayoutPath,
  isRestrictedBy,
  isSystemPath,
  isWithin,
  layoutPathsOver,
  listOfPart,
  overlapsSome,
  placesOf,
  type FileInput,
  type Path,
  type Restriction,
} from '../../../../core/approval/index.js'
import { eachInSteps } from '../../../../base/lists-in-steps.js'
import { covers } from '../../../../base/prefixes.js'
import type { Steps } from '../../../../base/steps.js'
import type { TimeSlices } from '../../../../base/time-slices.js'
import { firstFew } from '../../../../base/wording.js'
import type {
  ChangeScene,
  ReaderRights,
  ReadFilter,
  Writes,
} from '../../../../domain/queries/index.js'
import type { EntryContent } from '../../../../core/state-machine/index.js'
import { lostAccess } from './check-rights.js'
import { checkSecret, type Sealed } from './check-secrets.js'
import { restrictedCause, whoIs, type FaultCause, type ServiceFault } from './faults.js'
import type { KnownReader } from './known-readers.js'
import type { LaterStoredValues } from './later-values.js'
import { untrustedShare, weightMax } from './limits.js'
import { MovedValues } from './moved-values.js'
import { findLastCopies, rateTakeovers } from './name-history.js'
import type { StoredValues, StoredContents } from './stored-values.js'
import { prepareDryRuns, performDryRun, type ServiceDryRun } from './dry-run.js'

export interface CheckOptions {
  readonly scene: ChangeScene
  readonly readers: readonly KnownReader[]
  /** False for readers that anybody could have made up. No restricted value is looked at for them. */
  readonly isTrusted: boolean
  readonly timeSlices: TimeSlices
  /** Runs a large dry run off the event loop. Without it, such a dry run has only the new values. */
  readonly runAside: ((dryRun: ServiceDryRun) => Promise<readonly FaultCause[]>) | undefined
}

/** What one input of a reader holds before and after the change. Readers with the same rights share it. */
interface View {
  readonly before: StoredContents
  readonly after: StoredContents
  readonly secrets: readonly (readonly [Path, Sealed])[]
  readonly lost: readonly Path[]
  readonly isEmptied: boolean
  readonly mayHideClash: boolean
  readonly dryRuns: Map<string, readonly FaultCause[]>
}

/** The change, the change followed by its rollback plan or by pending ends, or one choice of a standing approval. */
export interface AnalysisRound {
  readonly writes: Writes
  readonly isInPlan: boolean
  readonly later?: LaterStoredValues
  readonly views: Map<string, View>
}

const secretFaultsMax = 3

/** Such an input can only miss a value, or fail to open it. */
export const takesAll = ({ as, shared }: FileInput): boolean => as === 'any' && shared === undefined

export class InputCheck {
  isPartial = false
  readonly #options: CheckOptions
  readonly #shown: ReadFilter
  /** An author could learn of other values by trying proposals, so only those count that the author may read. */
  readonly #usable: ReadFilter
  readonly #stored: StoredValues
  readonly #moves = new Map<Writes, MovedValues>()
  /** The services that get a new name, and have other names that the author may not read. */
  readonly #uncompared = new Set<string>()
  #weightLeft: number

  constructor(
    options: CheckOptions,
    { shown, author }: ReturnType<ChangeScene['filters']>,
    stored: StoredValues,
  ) {
    this.#options = options
    this.#shown = shown
    this.#usable = options.isTrusted && options.scene.rollback !== 'granted' ? author : shown
    this.#stored = stored
    this.#weightLeft = weightMax.review * (options.isTrusted ? 1 : untrustedShare)
  }

  get isSpent(): boolean {
    return this.#weightLeft < 0
  }

  get warnings(): readonly string[] {
    if (this.#uncompared.size === 0) return []
    return [
      `Its author may not read all prefixes of ${firstFew([...this.#uncompared], 3)}, so a clash with a restricted name would not show here. Ask somebody who may read them.`,
    ]
  }

  async run(
    reader: KnownReader,
    input: FileInput,
    round: AnalysisRound,
  ): Promise<readonly ServiceFault[]> {
    const { scene, timeSlices } = this.#options
    const view = await timeSlices.run(this.#viewOf(reader, placesOf(input), round))
    if (view === undefined) return []
    const who = whoIs(reader, scene)
    if (input.shared !== undefined && view.mayHideClash) this.#uncompared.add(who)
    const certainty = reader.mode === undefined ? 'if-environment' : 'certain'
    const causes = await this.#deliver(input, reader.mode?.allowed ?? [], view)
    const faults: readonly ServiceFault[] = [
      ...this.#findLosses(reader, input, view),
      ...(await timeSlices.run(this.#findMoves(reader, input, view, round))),
      ...(await timeSlices.run(this.#findSecretFaults(reader, input, view))),
      ...[...(await this.#findLastCopies(input, view)), ...causes].map((cause): ServiceFault => ({
        who,
        certainty,
        ...cause,
      })),
    ]
    return faults.map((fault) => ({ ...fault, isInPlan: round.isInPlan, when: round.later?.when }))
  }

  /** A service has run with the values that a rollback restores, so only what its other prefixes hold now can be wrong. */
  async runRollback(
    reader: KnownReader,
    input: FileInput,
    round: AnalysisRound,
  ): Promise<readonly ServiceFault[]> {
    const { scene, timeSlices } = this.#options
    const view = await timeSlices.run(this.#viewOf(reader, placesOf(input), round))
    if (view === undefined) return []
    const clashes = (await this.#deliver({ ...input, as: 'any' }, [], view))
      .filter(({ certainty }) => ['certain', 'likely', 'name-choice'].includes(certainty ?? ''))
      .map((cause) => ({
        ...cause,
        advice: 'Propose a change that leaves the name at only one path instead.',
      }))
    const who = whoIs(reader, scene)
    const of = 'a rollback of this change'
    const causes = [...(await this.#findLastCopies(input, view)), ...clashes]
    return causes.map((cause) => ({ who, of, certainty: 'certain', ...cause }))
  }

  async #findLastCopies(input: FileInput, view: View): Promise<readonly FaultCause[]> {
    const { scene, timeSlices } = this.#options
    if (scene.rollback === undefined || input.shared === undefined) return []
    if (!this.#spend(view.lost.join().length)) return []
    const sees = (path: Path): boolean => this.#shown.sees(path) && this.#usable.sees(path)
    return timeSlices.run(findLastCopies(scene, placesOf(input), view, sees))
  }

  /** Returns undefined if the change leaves this input as it is. */
  *#viewOf(
    { person, gained = [] }: KnownReader,
    places: readonly string[],
    { writes, views, isInPlan, later }: AnalysisRound,
  ): Steps<View | undefined> {
    const { scene } = this.#options
    const hiddenBy = (rights: ReaderRights): readonly Restriction[] =>
      rights
        .restrictionsAgainst(person)
        .filter((one) => places.some((from) => overlapsSome([one], from.replace(/\/$/, '/**'))))
    const was = hiddenBy(scene.before)
    const is = hiddenBy(scene.after)
    const [wasKey, isKey] = [was, is].map((all) =>
      JSON.stringify(all.map(({ paths, except }) => [paths, except])),
    )
    const isInScope = ({ services }: ReaderRights, from: string): boolean =>
      isWithin(services.get(person ?? '')?.prefixes, from)
    const added = places.filter(
      (from) =>
        gained.includes(from) || (isInScope(scene.after, from) && !isInScope(scene.before, from)),
    )
    if (scene.after !== scene.before && wasKey === isKey && added.length === 0) return undefined
    const key = [places.join(), added.join(), wasKey, isKey].join(' ')
    const known = views.get(key)
    if (known !== undefined) return known

    const before = new Map<Path, EntryContent>()
    const after = new Map<Path, EntryContent>()
    const layouts = places.flatMap((from) => layoutPathsOver(from))
    const sees = (restrictions: readonly Restriction[], path: Path): boolean =>
      layouts.includes(path) || !isRestrictedBy(restrictions, path)
    for (const from of places) {
      const isNew = added.includes(from)
      yield* eachInSteps((yield* this.#stored.at(from)) ?? [], ([path, content]) => {
        if (!writes.has(path) && !this.#shown.sees(path) && !this.#usable.sees(path)) return
        if (!isNew && sees(was, path)) before.set(path, content)
        if (sees(is, path)) after.set(path, content)
      })
    }
    const isRead = (path: Path): boolean =>
      (layouts.includes(path) ||
        places.some((from) => listOfPart(path) === from || covers(from, path))) &&
      !isSystemPath(path) &&
      sees(is, path)
    // An end comes with or without the change, which is therefore not to blame for it.
    yield* eachInSteps(later?.ended ?? [], ([path, content]) => {
      for (const contents of isRead(path) ? [before, after] : []) {
        if (content === undefined) contents.delete(path)
        else contents.set(path, content)
      }
    })
    yield* eachInSteps(writes, ([path, content]) => {
      if (!isRead(path)) return
      if (content === undefined) after.delete(path)
      // A plan that restores today's value is not to blame for it.
      else if (!isInPlan || JSON.stringify(content) !== JSON.stringify(before.get(path)))
        after.set(path, content)
    })
    const settings = [...after].filter(([path]) => !isLayoutPath(path))
    const lost = [...before.keys()].filter((path) => !after.has(path) && !isLayoutPath(path))
    const isWhollyRead = places.every(
      (from) => this.#shown.seesAllOf(from) || this.#usable.seesAllOf(from),
    )
    const isWhollyKnown = is.length > 0 || isWhollyRead
    const hasNewName =
      added.length > 0 || settings.some(([path]) => writes.has(path) && !before.has(path))
    const view: View = {
      before,
      after,
      secrets: settings.flatMap(([path, content]) =>
        content.kind === 'sealed' && content !== before.get(path) ? [[path, content] as const] : [],
      ),
      lost,
      isEmptied: lost.length > 0 && settings.length === 0 && isWhollyKnown,
      mayHideClash: hasNewName && !isWhollyRead,
      dryRuns: new Map(),
    }
    views.set(key, view)
    return view
  }

  #findLosses(
    reader: KnownReader,
    { from, shared, isOptional }: FileInput,
    { lost, isEmptied }: View,
  ): readonly ServiceFault[] {
    const { scene } = this.#options
    const who = whoIs(reader, scene)
    const certainty =
      isEmptied && !isOptional && reader.mode?.kind !== 'library' ? 'certain' : 'likely'
    if (scene.after !== scene.before && lost.length > 0) {
      const open = lost.filter(this.#shown.sees)
      return [
        {
          ...lostAccess(reader, open.length > 0 ? firstFew(open, 3) : 'some of its values'),
          who,
          certainty,
        },
      ]
    }
    if (!isEmptied || isOptional) return []
    const why = from.endsWith('/')
      ? `Nothing would be set under ${placesOf({ from, shared }).join(' or ')}.`
      : `Its files need ${from}, which would not be set.`
    return [
      {
        who,
        certainty,
        path: lost[0],
        why,
        advice: 'Keep a value there until the service no longer reads it.',
      },
    ]
  }

  *#findMoves(
    reader: KnownReader,
    input: FileInput,
    view: View,
    { writes }: AnalysisRound,
  ): Steps<readonly ServiceFault[]> {
    const { scene } = this.#options
    if (scene.after !== scene.before || reader.isGuess === true) return []
    // Whether a value has moved tells of the old one, which a blind author must not learn.
    const lost = view.lost.filter(this.#usable.sees)
    if (lost.length === 0 || !this.#spend(lost.join().length)) return []
    const moves = this.#moves.get(writes) ?? new MovedValues(scene, writes, this.#shown)
    this.#moves.set(writes, moves)
    return yield* moves.lostBy(reader, input, { ...view, lost })
  }

  *#findSecretFaults(
    reader: KnownReader,
    input: FileInput,
    { secrets }: View,
  ): Steps<readonly ServiceFault[]> {
    const faults: ServiceFault[] = []
    for (const secret of secrets) {
      const { length } = secret[1].ciphertext
      if (faults.length === secretFaultsMax || !this.#spend(length)) break
      const fault = checkSecret(reader, input, secret, this.#options.scene)
      if (fault !== undefined) {
        faults.push(
          this.#shown.sees(secret[0]) ? fault : { ...fault, ...restrictedCause, path: undefined },
        )
      }
      yield length
    }
    return faults
  }

  /** A reason may name any value of its dry run. So restricted values are tried apart, and their reason is not given. */
  async #deliver(
    input: FileInput,
    allowed: readonly string[],
    view: View,
  ): Promise<readonly FaultCause[]> {
    if (takesAll(input)) return []
    const key = [input.as, input.isOptional === true, input.omitsFlags === true, ...allowed].join(
      ' ',
    )
    const known = view.dryRuns.get(key)
    if (known !== undefined) return known
    // Nobody may learn whether a restricted value equals an open one.
    const isComparable = (path: Path): boolean => this.#shown.sees(path) && this.#usable.sees(path)
    const { scene, timeSlices } = this.#options
    const attempt = async (filter: ReadFilter): Promise<readonly FaultCause[]> => {
      const dryRuns = prepareDryRuns({ input, allowed }, view, filter, { scene, isComparable })
      return timeSlices.run(rateTakeovers(scene, await this.#try(dryRuns)))
    }
    let causes = await attempt(this.#shown)
    const hasMore = this.#usable !== this.#shown && !placesOf(input).every(this.#shown.seesAllOf)
    const isNote = ({ certainty }: FaultCause): boolean => certainty === 'name-note'
    if (hasMore && causes.every(isNote)) {
      const more = (await attempt(this.#usable)).filter(({ why }) =>
        causes.every((one) => one.why !== why),
      )
      const isOfName = more.some(({ certainty }) => certainty !== undefined)
      if (more.length > 0)
        causes = [...causes, { ...restrictedCause, ...(isOfName && { certainty: 'likely' }) }]
    }
    view.dryRuns.set(key, causes)
    return causes
  }

  /** Runs the first of the dry runs that the limits allow. */
  async #try(prepare: Steps<readonly ServiceDryRun[]>): Promise<readonly FaultCause[]> {
    const { timeSlices, runAside } = this.#options
    if (!this.#spend(0)) return []
    for (const dryRun of await timeSlices.run(prepare)) {
      this.#weightLeft -= Math.min(dryRun.weight, weightMax.thread)
      if (dryRun.weight <= weightMax.inline) return timeSlices.run(performDryRun(dryRun))
      if (dryRun.weight <= weightMax.thread && runAside !== undefined) return runAside(dryRun)
      this.isPartial = true
    }
    return []
  }

  #spend(weight: number): boolean {
    this.#weightLeft -= weight
    this.isPartial ||= this.#weightLeft < 0
    return this.#weightLeft >= 0
  }
}
