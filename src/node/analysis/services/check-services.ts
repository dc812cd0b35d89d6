/** Finds what a change would keep from its readers. Nothing that is found may reveal a restricted value. */
import {
  deploymentsPrefix,
  isLayoutPath,
  isRestrictedBy,
  isSystemPath,
  isWithin,
  layoutPathsOver,
  listOfPart,
  overlapsSome,
  type FileInput,
  type Path,
  type Restriction,
  isAtOrBelow,
} from '../../../approval/index.js'
import { eachInSteps } from '../../../base/lists-in-steps.js'
import { pushAll } from '../../../base/lists.js'
import { paced } from '../../../base/pacing.js'
import type { Steps } from '../../../base/steps.js'
import type { Turns } from '../../../base/turns.js'
import { firstFew } from '../../../base/wording.js'
import type { ChangeScene, ReaderRights, ReadFilter, Writes } from '../../../queries/index.js'
import type { EntryContent } from '../../../state-machine/index.js'
import { checkParts } from './check-parts.js'
import {
  findLockOut,
  findStrandedSecrets,
  findUnverifiable,
  isRetired,
  lostAccess,
} from './check-rights.js'
import { checkSecret, checkUnplacedSecret, type Sealed } from './check-secrets.js'
import { restrictedCause, whoIs, type Cause, type Fault } from './faults.js'
import type { KnownReader } from './known-readers.js'
import { findLaterValues, type LaterValues } from './later-values.js'
import { untrustedShare, weightMax } from './limits.js'
import { StoredValues, type Contents } from './stored-values.js'
import { prepareDryRuns, performDryRun, type DryRun } from './dry-run.js'
import { choiceName } from '../../../risk/index.js'

export interface CheckOptions {
  readonly scene: ChangeScene
  readonly readers: readonly KnownReader[]
  /** False for readers that anybody could have made up. No restricted value is looked at for them. */
  readonly isTrusted: boolean
  readonly turns: Turns
  /** Runs a large dry run off the event loop. Without it, such a dry run has only the new values. */
  readonly runAside: ((dryRun: DryRun) => Promise<readonly Cause[]>) | undefined
}

export interface Checked {
  readonly faults: readonly Fault[]
  readonly warnings: readonly string[]
  /** True if the limits left something unchecked. */
  readonly isPartial: boolean
}

/** What one input of a reader holds before and after the change. Readers with the same rights share it. */
interface View {
  readonly before: Contents
  readonly after: Contents
  readonly secrets: readonly (readonly [Path, Sealed])[]
  readonly lost: readonly Path[]
  readonly isEmptied: boolean
  readonly dryRuns: Map<string, readonly Cause[]>
}

/** The change, the change followed by its rollback plan or by pending ends, or one choice of a standing approval. */
interface Round {
  readonly writes: Writes
  readonly isInPlan: boolean
  readonly later?: LaterValues
  readonly views: Map<string, View>
}

const secretFaultsMax = 3

export async function checkServices(options: CheckOptions): Promise<Checked> {
  const { scene, turns, readers, isTrusted } = options
  const isOfDocuments = scene.after !== scene.before
  const faults: Fault[] = []
  if (isTrusted && scene.hasRestrictions) pushAll(faults, await turns.run(findUnverifiable(scene)))
  if (isTrusted) pushAll(faults, await turns.run(checkParts(scene)))
  const lists = new Set<string | undefined>()
  const folders = new Set<string>()
  await turns.run(
    eachInSteps(scene.writes, ([path, content]) => {
      if (isSystemPath(path)) return
      lists.add(listOfPart(path))
      for (let at = 0; at >= 0; at = path.indexOf('/', at + 1)) folders.add(path.slice(0, at + 1))
      if (isTrusted && content?.kind === 'sealed')
        pushAll(faults, checkUnplacedSecret([path, content], readers, scene))
    }),
  )
  const hasLayout = [...scene.writes.keys()].some(isLayoutPath)
  const isReached = ({ from }: FileInput): boolean =>
    isOfDocuments ||
    folders.has(from) ||
    lists.has(from) ||
    scene.writes.has(from) ||
    (hasLayout && layoutPathsOver(from).some((path) => scene.writes.has(path)))
  // An input that takes any value can only miss one, or fail to open it.
  const isPlain =
    !isOfDocuments &&
    [...scene.writes.values(), ...scene.planned.values()].every(
      (content) => content !== undefined && content.kind !== 'sealed',
    )
  const reached: (readonly [KnownReader, readonly FileInput[]])[] = []
  const reads = new Set<string>()
  await turns.run(
    eachInSteps(readers, (reader) => {
      if (isRetired(reader, scene)) return
      const all = inputsOf(reader, scene)
      if (isTrusted && !isOfDocuments && all.some(isReached))
        for (const { from } of all) reads.add(from)
      const inputs = all.filter((one) => !(isPlain && one.as === 'any') && isReached(one))
      if (isOfDocuments || inputs.length > 0) reached.push([reader, inputs])
    }),
  )
  const ends = await turns.run(findLaterValues(scene, [...reads]))
  const warnings = ends.map(({ warning }) => warning)
  if (reached.length === 0 && !isOfDocuments) return { faults, warnings, isPartial: false }

  const filters = await turns.run(paced(() => scene.filters()))
  const stored = new StoredValues(scene, isTrusted ? 1 : untrustedShare)
  const check = new InputCheck(options, filters, stored)
  if (scene.choices !== undefined) {
    for (const ops of scene.choices.tried) {
      const writes: Writes = new Map(ops.map(({ path, value }) => [path, { kind: 'value', value }]))
      const round: Round = { writes, isInPlan: false, views: new Map() }
      const choice = choiceName(ops)
      for (const [reader, inputs] of reached) {
        if (turns.isSpent()) await turns.next()
        for (const input of inputs) {
          if (check.isSpent || !ops.some(({ path }) => isAtOrBelow(path, input.from))) continue
          for (const fault of await check.run(reader, input, round))
            faults.push({ ...fault, choice })
        }
      }
    }
    const isCut = check.isSpent || scene.choices.untried.length > 0
    return { faults, warnings, isPartial: isCut || stored.isPartial || check.isPartial }
  }
  const rounds: Round[] = [{ writes: scene.writes, isInPlan: false, views: new Map() }]
  if (scene.planned.size > 0 && !isOfDocuments) {
    rounds.push({
      writes: new Map([...scene.writes, ...scene.planned]),
      isInPlan: true,
      views: new Map(),
    })
  }
  for (const later of ends)
    rounds.push({ writes: scene.writes, isInPlan: false, later, views: new Map() })
  if (isOfDocuments && isTrusted)
    pushAll(faults, await turns.run(findStrandedSecrets(scene, stored, filters.shown)))
  for (const [reader, inputs] of reached) {
    if (turns.isSpent()) await turns.next()
    const lockOut = isOfDocuments ? findLockOut(reader, scene, filters.shown) : undefined
    if (lockOut !== undefined) faults.push(lockOut)
    for (const input of lockOut === undefined ? inputs : []) {
      for (const round of rounds) pushAll(faults, await check.run(reader, input, round))
    }
  }
  return { faults, warnings, isPartial: stored.isPartial || check.isPartial }
}

/** A service with a scope is tried as an environment until a unit says how it reads. */
function inputsOf(
  { mode, reads, person }: KnownReader,
  { after }: ChangeScene,
): readonly FileInput[] {
  if (mode?.kind === 'files') return mode.inputs ?? []
  if (mode === undefined && after.services.get(person ?? '')?.status !== 'active') return []
  const settings = reads.filter((from) => mode !== undefined || !from.startsWith(deploymentsPrefix))
  return settings.map((from) => ({
    from,
    as: mode?.kind === 'library' || !from.endsWith('/') ? 'any' : 'environment',
    isOptional: mode === undefined && !from.endsWith('/'),
  }))
}

class InputCheck {
  isPartial = false
  readonly #options: CheckOptions
  readonly #shown: ReadFilter
  /** An author could learn of other values by trying proposals, so only those count that the author may read. */
  readonly #usable: ReadFilter
  readonly #stored: StoredValues
  #weightLeft: number

  constructor(
    options: CheckOptions,
    { shown, author }: ReturnType<ChangeScene['filters']>,
    stored: StoredValues,
  ) {
    this.#options = options
    this.#shown = shown
    this.#usable = options.isTrusted ? author : shown
    this.#stored = stored
    this.#weightLeft = weightMax.review * (options.isTrusted ? 1 : untrustedShare)
  }

  get isSpent(): boolean {
    return this.#weightLeft < 0
  }

  async run(reader: KnownReader, input: FileInput, round: Round): Promise<readonly Fault[]> {
    const { scene, turns } = this.#options
    const view = await turns.run(this.#viewOf(reader, input.from, round))
    if (view === undefined) return []
    const who = whoIs(reader, scene)
    const certainty = reader.mode === undefined ? 'if-environment' : 'certain'
    const causes = await this.#deliver(input, reader.mode?.allowed ?? [], view)
    const faults: readonly Fault[] = [
      ...this.#findLosses(reader, input, view),
      ...(await turns.run(this.#findSecretFaults(reader, input, view))),
      ...causes.map((cause): Fault => ({ ...cause, who, certainty })),
    ]
    return faults.map((fault) => ({ ...fault, isInPlan: round.isInPlan, when: round.later?.when }))
  }

  /** Returns undefined if the change leaves this input as it is. */
  *#viewOf(
    { person }: KnownReader,
    from: string,
    { writes, views, isInPlan, later }: Round,
  ): Steps<View | undefined> {
    const { scene } = this.#options
    const hiddenBy = (rights: ReaderRights): readonly Restriction[] =>
      rights
        .restrictionsAgainst(person)
        .filter((one) => overlapsSome([one], from.replace(/\/$/, '/**')))
    const [was, is] = [hiddenBy(scene.before), hiddenBy(scene.after)]
    const [wasKey, isKey] = [was, is].map((all) =>
      JSON.stringify(all.map(({ paths, except }) => [paths, except])),
    )
    const isInScope = ({ services }: ReaderRights): boolean =>
      isWithin(services.get(person ?? '')?.prefixes, from)
    const isNew = isInScope(scene.after) && !isInScope(scene.before)
    if (scene.after !== scene.before && wasKey === isKey && !isNew) return undefined
    const key = [from, isNew, wasKey, isKey].join(' ')
    const known = views.get(key)
    if (known !== undefined) return known

    const stored = yield* this.#stored.at(from)
    const [before, after] = [new Map<Path, EntryContent>(), new Map<Path, EntryContent>()]
    const layouts = layoutPathsOver(from)
    const sees = (restrictions: readonly Restriction[], path: Path): boolean =>
      layouts.includes(path) || !isRestrictedBy(restrictions, path)
    yield* eachInSteps(stored ?? [], ([path, content]) => {
      if (!writes.has(path) && !this.#shown.sees(path) && !this.#usable.sees(path)) return
      if (!isNew && sees(was, path)) before.set(path, content)
      if (sees(is, path)) after.set(path, content)
    })
    const isRead = (path: Path): boolean =>
      (layouts.includes(path) ||
        listOfPart(path) === from ||
        (from.endsWith('/') ? path.startsWith(from) : path === from)) &&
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
    const isWhollyKnown =
      is.length > 0 || this.#shown.seesAllOf(from) || this.#usable.seesAllOf(from)
    const view: View = {
      before,
      after,
      secrets: settings.flatMap(([path, content]) =>
        content.kind === 'sealed' && content !== before.get(path) ? [[path, content] as const] : [],
      ),
      lost,
      isEmptied: lost.length > 0 && settings.length === 0 && isWhollyKnown,
      dryRuns: new Map(),
    }
    views.set(key, view)
    return view
  }

  #findLosses(
    reader: KnownReader,
    { from, isOptional }: FileInput,
    { lost, isEmptied }: View,
  ): readonly Fault[] {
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
      ? `Nothing would be set under ${from}.`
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

  *#findSecretFaults(
    reader: KnownReader,
    input: FileInput,
    { secrets }: View,
  ): Steps<readonly Fault[]> {
    const faults: Fault[] = []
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
  ): Promise<readonly Cause[]> {
    if (input.as === 'any') return []
    const key = [input.as, input.isOptional, ...allowed].join(' ')
    const known = view.dryRuns.get(key)
    if (known !== undefined) return known
    const attempt = (filter: ReadFilter) =>
      this.#try(prepareDryRuns({ input, allowed }, view, filter))
    let causes = await attempt(this.#shown)
    const hasMore = this.#usable !== this.#shown && !this.#shown.seesAllOf(input.from)
    if (causes.length === 0 && hasMore && (await attempt(this.#usable)).length > 0)
      causes = [restrictedCause]
    view.dryRuns.set(key, causes)
    return causes
  }

  /** Runs the first of the dry runs that the limits allow. */
  async #try(prepare: Steps<readonly DryRun[]>): Promise<readonly Cause[]> {
    const { turns, runAside } = this.#options
    if (!this.#spend(0)) return []
    for (const dryRun of await turns.run(prepare)) {
      this.#weightLeft -= Math.min(dryRun.weight, weightMax.thread)
      if (dryRun.weight <= weightMax.inline) return turns.run(performDryRun(dryRun))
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
