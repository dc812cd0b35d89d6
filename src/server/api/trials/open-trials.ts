/** The open changes by the services that can try them. It reads only the changes that entries have touched. */
import {
  folderOfLayout,
  isLayoutPath,
  isSystemPath,
  type Hex16,
  type Id,
  type Path,
} from '../../../core/approval/index.js'
import { paced } from '../../../base/pacing.js'
import { mapInSteps, type Steps } from '../../../base/steps.js'
import { timeSlices } from '../../../base/time-slices.js'
import type { MachineReads, TrialSubject, TrialView } from '../../../domain/queries/index.js'

export type TrialReads = Pick<
  MachineReads,
  'trialSubject' | 'touched' | 'openChanges' | 'filterFor'
>

export interface OpenTrial extends Omit<TrialSubject, 'trials' | 'paths'>, TrialView {
  /** Reports whether the change matters to a reader of this path or prefix. */
  readonly touches: (read: string) => boolean
}

/** Leaves out a service that may not read the whole change, because it could not try it. */
export function* openTrialsOf(reads: TrialReads, changeId: Hex16): Steps<readonly OpenTrial[]> {
  const subject = yield* paced(() => reads.trialSubject(changeId))
  if (subject === undefined) return []
  const { trials, paths, ...change } = subject
  const touches = yield* testOfReads(paths)
  const found: OpenTrial[] = []
  for (const trial of trials) {
    const isVisible = yield* paced(() => reads.filterFor(trial.service).seesChange(changeId))
    if (isVisible) found.push({ ...change, ...trial, touches })
    yield 0
  }
  return found
}

/** A write matters at, above and below what is read. A layout or an INI file's DEFAULT acts on its whole folder. */
function* testOfReads(paths: readonly Path[]): Steps<OpenTrial['touches']> {
  const written = new Set<string>()
  const above = new Set<string>()
  yield* mapInSteps(paths, (path) => {
    const place = (isLayoutPath(path) ? folderOfLayout(path) : path).replace(
      /\/DEFAULT(\/.*)?$/,
      '',
    )
    written.add(place)
    for (const folder of foldersAbove(place)) above.add(folder)
  })
  return (read) => {
    const place = read.replace(/\/$/, '')
    return above.has(place) || foldersAbove(`${place}/`).some((one) => written.has(one))
  }
}

const foldersAbove = (path: string): readonly string[] =>
  [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index))

export class OpenTrials {
  readonly #reads: TrialReads
  readonly #changed: (service: Id) => void
  readonly #byService = new Map<Id, Map<Hex16, OpenTrial>>()
  readonly #byChange = new Map<Hex16, readonly OpenTrial[]>()
  #mark: Parameters<TrialReads['touched']>[0]
  #lastUpdate: Promise<unknown> = Promise.resolve()
  #nextUpdate: Promise<void> | null = null

  constructor(reads: TrialReads, changed: (service: Id) => void) {
    this.#reads = reads
    this.#changed = changed
  }

  of(service: Id): ReadonlyMap<Hex16, OpenTrial> {
    return this.#byService.get(service) ?? new Map()
  }

  /** False until it has caught up once. */
  get isKnown(): boolean {
    return this.#mark !== undefined
  }

  /** Resolves after an update that began after this call. Callers that wait together share one. */
  catchUp(): Promise<void> {
    this.#nextUpdate ??= this.#lastUpdate.then(() => {
      this.#nextUpdate = null
      return timeSlices.run(this.#update())
    })
    this.#lastUpdate = this.#nextUpdate.catch(() => undefined)
    return this.#nextUpdate
  }

  *#update(): Steps<void> {
    const { mark, names } = this.#reads.touched(this.#mark)
    // People, keys, rules and restrictions bear on every change.
    const isAll = this.#mark === undefined || names === null || names.some(isSystemPath)
    const changeIds = isAll ? yield* this.#allIds() : names.filter((name) => !name.startsWith('/'))
    for (const changeId of new Set(changeIds)) {
      this.#put(changeId, yield* openTrialsOf(this.#reads, changeId))
      yield 0
    }
    this.#mark = mark
  }

  *#allIds(): Steps<readonly Hex16[]> {
    const open = yield* paced(() => this.#reads.openChanges())
    return [...this.#byChange.keys(), ...open.map(({ changeId }) => changeId)]
  }

  #put(changeId: Hex16, trials: readonly OpenTrial[]): void {
    const before = this.#byChange.get(changeId) ?? []
    for (const { service } of before) this.#byService.get(service)?.delete(changeId)
    for (const trial of trials) {
      const own = this.#byService.get(trial.service) ?? new Map<Hex16, OpenTrial>()
      this.#byService.set(trial.service, own.set(changeId, trial))
    }
    if (trials.length === 0) this.#byChange.delete(changeId)
    else this.#byChange.set(changeId, trials)
    for (const { service } of [...before, ...trials]) this.#changed(service)
  }
}
