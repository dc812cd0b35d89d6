/**
 * The agent's memory file. It holds:
 * - the record of its replica, for a start without the cluster;
 * - the files that the service last accepted, in case they are gone when a reload fails;
 * - the previous files while new ones are tried, for a start after a crash;
 * - what it has applied to Kubernetes, if its plan names a release.
 */
import { mkdir, readFile, rename } from 'node:fs/promises'
import path from 'node:path'
import type { HookOccasion } from '../../domain/kubernetes/index.js'
import { tryParseJson } from '../../base/parse-json.js'
import { isObject } from '../../base/unknown-json.js'
import type { Skip } from '../../client/api/follow/index.js'
import {
  restoreSignedNotes,
  signedNotesOf,
  type SignedNotes,
} from '../../client/api/secrets/sealed-mark.js'
import {
  recordOf,
  storedOf,
  valuesIn as valuesInRecord,
  type StoredRecord,
  type ReplicaRecord,
  type Values,
} from '../../client/replica/index.js'
import type { Json, JsonObject } from '../../core/signing/index.js'
import { badInput } from '../../base/failures.js'
import { recordIn, type OlderFields } from './older-memory.js'
import { placeOwnFile, statFile, writeFailure } from './place-file.js'
import type { EngineName } from './read-plan.js'

export interface InstalledConfiguration {
  readonly revision: number
  readonly values: ReadonlyMap<string, Json>
}

export const configurationOf = (values: Values): InstalledConfiguration => ({
  revision: values.revision,
  values: new Map(values.plain()),
})

export interface FormerFile {
  readonly to: string
  /** Null if the file did not exist. */
  readonly bytes: Buffer | null
  /** If undefined, the file keeps its mode, and a new file gets the default. */
  readonly mode: number | undefined
}

/** The release that was begun last. */
export interface InstallAttempt {
  readonly digest: string
  readonly occasion: HookOccasion
  /** The keys of its Jobs that were seen to complete. */
  readonly completed: readonly string[]
  /** The engine that its file is written for, and a text that tells this attempt from the last. Absent after an older build. */
  readonly form?: { readonly engine: EngineName | null; readonly stamp: string }
}

/** A Helm that the agent has started and has not seen finish, and the revision that it records in Kubernetes. */
export interface HelmRun {
  readonly pid: number
  readonly revision: number
}

/** A Job or Pod that was seen to complete, and the release for which it ran. */
export interface CompletedRun {
  readonly key: string
  readonly uid: string
  readonly digest: string
}

export interface AppliedReleases {
  readonly helm?: HelmRun | undefined
  /** The last run of each. Absent in the memory of an older build. */
  readonly runs?: readonly CompletedRun[]
  /** Absent in the memory of an older build. */
  readonly attempt?: InstallAttempt
  /** The revision that last rolled out. */
  readonly revision: number
  /** The digests of the releases that have rolled out, the latest first. */
  readonly rolledOut: readonly string[]
  /** True if another release was begun after the first of those. */
  readonly isChanged: boolean
  /** References to the objects that the agent may have applied and has not removed. */
  readonly objects: readonly JsonObject[]
}

interface Stored extends OlderFields {
  /** The cluster and prefix of the saved configuration. It is ignored for any other. */
  readonly of: string
  /** True if the service may not have loaded the files in place. */
  readonly isReloadDue?: boolean
  /** True if files were written while the service may have been running. */
  readonly hasReplaced?: boolean
  /** The text of each file as the service last accepted it. */
  readonly taken: Readonly<Record<string, string>>
  /** The same for binary files, in base64. */
  readonly takenBytes?: Readonly<Record<string, string>>
  /** Those of them that hold an opened secret. Absent in the memory of an older build. */
  readonly takenSecret?: readonly string[]
  /** The previous files, with their bytes in base64. */
  readonly former: readonly {
    readonly to: string
    readonly bytes: string | null
    readonly mode?: number | undefined
  }[]
  readonly release?: AppliedReleases | null
  /** The changes that the values lack. */
  readonly skipped?: readonly Skip[]
  readonly signed?: SignedNotes
}

interface TakenFile {
  readonly to: string
  readonly text: string
  readonly bytes?: Uint8Array
  readonly hasSecret: boolean
}

const valuesIn = ({ values, placed = {}, undone = {}, accepted }: Stored): readonly Json[] => [
  ...Object.values(values),
  ...(accepted ? valuesInRecord(accepted) : []),
  ...Object.values(placed),
  ...Object.values(undone).flat(),
]

export class AgentMemory {
  /** The reason why the memory file could not be used, or null. */
  readonly loss: string | null
  readonly #file: string
  #stored: Stored
  #written: Stored
  #mayBeBehind = false
  #writing: Promise<unknown> = Promise.resolve()

  private constructor(file: string, stored: Stored, loss: string | null) {
    this.#file = file
    this.#stored = stored
    this.#written = stored
    this.loss = loss
  }

  /** A missing or damaged file means a first start: the service's files are written once the cluster answers. */
  static async open(file: string, belongsTo: readonly string[]): Promise<AgentMemory> {
    const of = belongsTo.join(' ')
    const nothing = { of, revision: 0, values: {}, taken: {}, former: [] }
    const found = await statFile(file).catch(() => undefined)
    if (!found) return new AgentMemory(file, nothing, found === null ? null : 'cannot be read')
    const text = await readFile(file, 'utf8').catch(() => null)
    if (text === null) return new AgentMemory(file, nothing, await setAside(file, 'cannot be read'))
    const stored = storedIn(text)
    if (stored !== null) {
      return new AgentMemory(
        file,
        stored.of === of
          ? stored
          : { ...stored, of, revision: 0, placed: {}, undone: {}, accepted: null, release: null },
        null,
      )
    }
    // After a power cut, some file systems show a file of zeros.
    const isEmpty = /^[\s\0]*$/.test(text)
    return new AgentMemory(file, nothing, isEmpty ? 'is empty' : await setAside(file, 'is damaged'))
  }

  get configuration(): InstalledConfiguration | null {
    const { revision, values } = this.#stored
    return revision === 0 ? null : { revision, values: new Map(Object.entries(values)) }
  }

  record(nowMs: number): ReplicaRecord {
    return recordOf(recordIn(this.#stored, nowMs), nowMs)
  }

  get isReloadDue(): boolean {
    return this.#stored.isReloadDue === true
  }

  get hasReplaced(): boolean {
    return this.#stored.hasReplaced === true
  }

  get skipped(): readonly Skip[] {
    return this.#stored.skipped ?? []
  }

  get release(): AppliedReleases {
    return this.#stored.release ?? { revision: 0, rolledOut: [], isChanged: false, objects: [] }
  }

  /** The previous content of the files that were being replaced when the agent stopped. */
  get former(): readonly FormerFile[] {
    return this.#stored.former.map(({ to, bytes, mode }) => ({
      to,
      bytes: bytes === null ? null : Buffer.from(bytes, 'base64'),
      mode,
    }))
  }

  taken(file: string): Buffer | null {
    const base64 = this.#stored.takenBytes?.[file]
    if (base64 !== undefined) return Buffer.from(base64, 'base64')
    const text = this.#stored.taken[file]
    return text === undefined ? null : Buffer.from(text)
  }

  /** Undefined if that was not recorded. */
  hasTakenSecret(file: string): boolean | undefined {
    return this.#stored.takenSecret?.includes(file)
  }

  /** True if everything in memory has been written to the file. */
  get isKept(): boolean {
    return this.#written === this.#stored
  }

  /** Call this before a start without the cluster. If the file cannot be written, earlier runs may have gone on without it. */
  async checkWritable(): Promise<void> {
    await this.#place(this.#stored).catch(() => (this.#mayBeBehind = true))
  }

  /** True while the service's files may hold newer values than the configuration. */
  get mayBeBehind(): boolean {
    return this.#mayBeBehind
  }

  /** A node has confirmed the values of this revision. */
  noteCluster(revision: number): void {
    if (revision > this.#stored.revision) this.#mayBeBehind = false
  }

  /** Like all that it learns, this is written by the next {@link keep}. */
  learn({ revision, values }: InstalledConfiguration): void {
    this.#remember({ revision, values: Object.fromEntries(values) })
  }

  learnRecord(record: ReplicaRecord): void {
    const accepted = storedOf(record)
    if (accepted === undefined || record.running === undefined) return
    this.learn(configurationOf(record.running.values))
    const older = { placed: undefined, undone: undefined, refused: undefined }
    this.#remember({ ...older, accepted })
  }

  learnReplaced(hasReplaced: boolean): void {
    this.#remember({ hasReplaced })
  }

  learnReloadDue(isReloadDue: boolean): void {
    this.#remember({ isReloadDue })
  }

  /** Replaces every copy from which a file could be restored. */
  learnFallback(files: readonly TakenFile[]): void {
    const former = this.#stored.former.flatMap((one) => {
      const file = files.find(({ to }) => to === one.to)
      return file
        ? [{ ...one, bytes: Buffer.from(file.bytes ?? file.text).toString('base64') }]
        : []
    })
    this.learnTaken(files)
    this.#remember({ former })
  }

  /**
   * Remembers the files that the service accepted and forgets the previous ones. The write is left to {@link keep}, so
   * that a full disk does not undo a successful reload.
   */
  learnTaken(files: readonly TakenFile[]): void {
    this.#remember({
      taken: Object.fromEntries(
        files.flatMap(({ to, text, bytes }) => (bytes ? [] : [[to, text]])),
      ),
      takenBytes: Object.fromEntries(
        files.flatMap(({ to, bytes }) =>
          bytes ? [[to, Buffer.from(bytes).toString('base64')]] : [],
        ),
      ),
      takenSecret: files.filter(({ hasSecret }) => hasSecret).map(({ to }) => to),
      former: [],
    })
  }

  /** It is written with the next values. */
  learnSkipped(skipped: readonly Skip[]): void {
    if (skipped.length + this.skipped.length > 0) this.#remember({ skipped })
  }

  learnRelease(release: AppliedReleases): void {
    this.#remember({ release })
  }

  keep(): Promise<void> {
    const written = this.#writing.then(async () => {
      const stored = this.#stored
      if (stored !== this.#written) await this.#place(stored)
      this.#written = stored
    })
    this.#writing = written.catch(() => undefined)
    return written
  }

  /** The service needs its files also if this cannot be written. The next {@link keep} then reports the failure. */
  async keepFormer(files: readonly FormerFile[]): Promise<void> {
    const former = files.map(({ to, bytes, mode }) => ({
      to,
      bytes: bytes?.toString('base64') ?? null,
      mode,
    }))
    this.#remember({ former })
    await this.keep().catch(() => undefined)
  }

  #remember(news: Partial<Stored>): void {
    this.#stored = { ...this.#stored, ...news }
  }

  async #place(stored: Stored): Promise<void> {
    try {
      await mkdir(path.dirname(this.#file), { recursive: true })
      const text = JSON.stringify({ ...stored, signed: signedNotesOf(valuesIn(stored)) })
      await placeOwnFile(this.#file, Buffer.from(`${text}\n`))
    } catch (thrown) {
      const { message, details } = writeFailure(this.#file, thrown)
      const next = String(details['next'])
      throw badInput(message, `${next} To keep it somewhere else, add memory: <file> to the plan.`)
    }
  }
}

/** Renames the file, because the plan may name an unrelated one by mistake. Returns the text for the warning. */
async function setAside(file: string, why: string): Promise<string> {
  const kept = `${file}.broken`
  return rename(file, kept).then(
    () => `${why} (moved to ${kept})`,
    () => why,
  )
}

/** Returns undefined if the text is no memory, or has no values yet. */
export function recordInMemory(
  text: string,
): (StoredRecord & Pick<Stored, 'skipped'> & { readonly prefixes: readonly string[] }) | undefined {
  const stored = storedIn(text)
  const record = stored === null ? undefined : recordIn(stored, 0)
  if (stored === null || record === undefined) return undefined
  // `of` is the cluster's id and then the prefix, which may have spaces itself.
  const prefixes = / (\/.*)$/s.exec(stored.of)?.slice(1) ?? []
  return { ...record, prefixes, skipped: stored.skipped ?? [] }
}

/** Returns null if the text is not in the format that {@link AgentMemory} writes. */
function storedIn(text: string): Stored | null {
  const stored = tryParseJson(text) as Partial<Stored> | null | undefined
  if (typeof stored !== 'object' || stored === null) return null
  const { of, revision, values, taken, takenSecret = [], former, accepted, release } = stored
  const isWhole =
    typeof of === 'string' &&
    Number.isSafeInteger(revision) &&
    isObject(values) &&
    isObject(stored.placed ?? {}) &&
    Object.values(stored.undone ?? {}).every(Array.isArray) &&
    isObject(taken) &&
    Object.values({ ...taken, ...stored.takenBytes }).every((each) => typeof each === 'string') &&
    Array.isArray(takenSecret) &&
    areSkips(stored.skipped ?? []) &&
    Array.isArray(former) &&
    former.every(isFormer) &&
    (!release || isApplied(release)) &&
    (!accepted || (Number.isSafeInteger(accepted.revision) && Array.isArray(accepted.values)))
  if (!isWhole) return null
  try {
    restoreSignedNotes(valuesIn(stored as Stored), stored.signed)
    recordOf(recordIn(stored as Stored, 0), 0)
  } catch {
    // The accepted values have another form.
    return null
  }
  return stored as Stored
}

function isApplied({ revision, rolledOut, objects, attempt, runs = [] }: AppliedReleases): boolean {
  return (
    Array.isArray(runs) &&
    runs.every(isObject) &&
    Number.isSafeInteger(revision) &&
    Array.isArray(rolledOut) &&
    (!attempt || Array.isArray(attempt.completed)) &&
    Array.isArray(objects) &&
    objects.every(isObject)
  )
}

function isFormer(value: unknown): boolean {
  if (!isObject(value)) return false
  const { to, bytes, mode } = value
  return (
    typeof to === 'string' &&
    (bytes === null || typeof bytes === 'string') &&
    (mode === undefined || Number.isSafeInteger(mode))
  )
}

function areSkips(value: unknown): boolean {
  return (
    Array.isArray(value) &&
    value.every(
      (one) =>
        isObject(one) &&
        typeof one['changeId'] === 'string' &&
        Array.isArray(one['writes']) &&
        one['writes'].every(isObject),
    )
  )
}
