/**
 * Check 14 for files (docs/guides/schemas.md#check-an-imported-file): a change brings no new error into a folder that has a schema, and
 * a new schema fits the folders that exist. Rollbacks and lapses never ask here.
 */
import { predates } from '../../approval/bodies/features.js'
import { asDocument } from '../../approval/documents/stored.js'
import type { ValueSchema } from '../../approval/documents/types.js'
import { isAtOrBelow } from '../../approval/forms/path.js'
import { isLayoutPath } from '../../approval/layout-path.js'
import { pathOfName } from '../../approval/layouts/names.js'
import { folderOfPath } from '../../approval/layouts/place.js'
import { limits } from '../../approval/limits.js'
import { isRestrictedBy, overlapsSome, restrictionsAgainst } from '../../approval/read-rights.js'
import {
  findNewFaults,
  validateFile,
  type SchemaFileReport,
} from '../../approval/schemas/check-file.js'
import type { SchemaFault } from '../../approval/schemas/check-value.js'
import { cut } from '../../approval/schemas/fault-text.js'
import { fileGlobsOf } from '../../approval/schemas/file-schema.js'
import type { Work } from '../../approval/schemas/work.js'
import type { Hex32, Id, Op, Path, ProposeBody } from '../../approval/types.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import type { Steps } from '../../../base/steps.js'
import { compareCodeUnits } from '../../signing/json.js'
import { writesSchemas } from '../check-values.js'
import { contentAfter, type Parts } from '../state/config-tree.js'
import type { State } from '../state/state.js'
import { findFiles, findFileSchemas, schemasFolder } from './find-files.js'
import {
  readFile,
  type ReadFile,
  type ChangedFilesReading,
  type Revisions,
  type WrittenFile,
} from './read-file.js'

/** `digest` identifies the body. */
export function checkFiles(
  state: State,
  body: ProposeBody,
  digest: Hex32,
  partsOf: () => Parts,
): Refusal | null {
  return checkOps(state, body, body.ops, digest, partsOf)
}

/** A rollback is never refused for its file, so a plan with values of its own is checked when it is proposed. */
export function checkPlannedFiles(
  state: State,
  body: ProposeBody,
  digest: Hex32,
  parts: Parts,
): Refusal | null {
  const planned = body.rollback?.ops
  if (planned === undefined || writesSchemas(body.ops)) return null
  const fault = checkOps(state, body, [...body.ops, ...planned], `plan ${digest}`, () => parts)
  return fault && { ...fault, message: `In the rollback plan: ${fault.message}` }
}

function checkOps(
  state: State,
  { kind, person }: ProposeBody,
  ops: readonly Op[],
  id: string,
  partsOf: () => Parts,
): Refusal | null {
  const { governance, stageIndex } = state
  if (predates(governance, 'fileSchemas')) return null
  if (kind === 'rollback') return null
  const isSchemaChange = writesSchemas(ops)
  if (governance.schemas.size === 0 && !isSchemaChange) return null
  const rollouts = [...stageIndex.rollingOut].sort(compareCodeUnits)
  const activations = rollouts.map((one) => state.changes.get(one)?.activation ?? '')
  // The parts are decoded before the first step, because a later one does not see the rows of this entry.
  let parts: Parts | undefined
  return state.keptChecks.run(`files of ${id} ${activations.join()}`, (willRead) => {
    willRead('/sys')
    const work = { left: limits.fileStepsMax }
    if (isSchemaChange)
      return inLargerSteps(checkExisting({ state, work, willRead, isHidden: () => false }, ops))
    const known = (parts ??= ops.some((op) => 'detached' in op) ? partsOf() : new Map())
    const written = new Map(ops.map((op) => [op.path, contentAfter(op, known)]))
    const reading = { state, work, willRead, isHidden: hiddenFrom(state, person, ops) }
    return inLargerSteps(checkWrites(reading, written, activations))
  })
}

/** The author learns the result, and so does every reader of the change. So it may depend only on what they all may read. */
function hiddenFrom(
  { governance }: State,
  author: Id,
  ops: readonly Op[],
): ChangedFilesReading['isHidden'] {
  const ofOthers = restrictionsAgainst(governance, null).filter(
    (readers) => !ops.some(({ path }) => isRestrictedBy([readers], path)),
  )
  const restrictions = [...ofOthers, ...restrictionsAgainst(governance, author)]
  return (path) => isRestrictedBy(restrictions, path)
}

const none: ReadonlyMap<never, never> = new Map<never, never>()

function* checkWrites(
  reading: ChangedFilesReading,
  written: WrittenFile,
  rollouts: readonly string[],
): Steps<Refusal | null> {
  const paths = [...written.keys()]
  const below = paths.filter(isLayoutPath).map((path) => `${folderOfPath(path)}/`)
  for (const one of findFileSchemas(reading.state, paths)) {
    const files = yield* findFiles(reading, one, paths, below)
    if (reading.work.left < 0) return tooManyFiles(one.name)
    const outside = yield* findRevisionsOutside(reading, files, rollouts)
    for (const at of files) {
      if (reading.work.left < 0) return tooManyFiles(one.name)
      const fault = yield* compareFile(reading, { ...one, at }, written, none)
      if (fault !== null) return fault
      const revisions = outside.get(at.replace(/\/$/, ''))
      const other = revisions && (yield* compareFile(reading, { ...one, at }, written, revisions))
      if (other)
        return {
          ...other,
          message: `For readers that a running rollout has not reached: ${other.message}`,
        }
    }
  }
  return null
}

/** Returns, by the folder of a file, what the readers have that no running rollout has reached. */
function* findRevisionsOutside(
  { state, willRead }: ChangedFilesReading,
  files: readonly string[],
  rollouts: readonly string[],
): Steps<ReadonlyMap<string, Revisions>> {
  const folders = new Set(files.map((at) => at.replace(/\/$/, '')))
  for (const folder of folders) willRead(folder)
  const found = new Map<string, Map<Path, number>>()
  for (const id of folders.size === 0 ? [] : rollouts) {
    for (const { path, modRevision, previousModRevision } of state.activations.get(id)?.written ??
      []) {
      for (let at = path; at !== ''; at = folderOfPath(at)) {
        if (!folders.has(at) || state.writeIndex.lastRevision(path) !== modRevision) continue
        found.set(at, (found.get(at) ?? new Map<Path, number>()).set(path, previousModRevision))
      }
      yield 0
    }
  }
  return found
}

/** A file and one of its schemas. */
interface Target {
  readonly at: string
  readonly name: Id
  readonly schema: ValueSchema
}

function* compareFile(
  reading: ChangedFilesReading,
  target: Target,
  written: WrittenFile,
  revisions: Revisions,
): Steps<Refusal | null> {
  const after = yield* checkFile(reading, target, written, revisions)
  if (after === undefined || (after !== 'too large' && after.faults.length === 0)) return null
  const before = yield* checkFile(reading, target, none, revisions)
  // It must stay possible to change a file that was too large before its schema applied.
  if (before === 'too large' || (before === undefined && revisions.size > 0)) return null
  if (after === 'too large') return tooLarge(target)
  const faults = findNewFaults(before, after).filter(
    ({ names, code }) =>
      code !== 'missing' || !isLeftToOthers(reading.state, written, pathTo(target.at, names)),
  )
  return faults.length === 0 ? null : misfit(target, faults, after.showsNames, written)
}

/** A change has one set of readers, so it cannot bring a required name that has others. */
function isLeftToOthers({ governance }: State, written: WrittenFile, missing: Path): boolean {
  const own = [...written.keys()].find((path) => !isLayoutPath(path)) ?? missing
  const hasOthers = restrictionsAgainst(governance, null).some((readers) => {
    const isRestricted =
      isRestrictedBy([readers], missing) ||
      readers.paths.some((glob) => glob.startsWith(`${missing}/`))
    return isRestricted !== isRestrictedBy([readers], own)
  })
  return hasOthers && !writesUnder(written, missing)
}

type Checked = (SchemaFileReport & Pick<ReadFile, 'showsNames'>) | 'too large' | undefined

/** Each file has a budget of its own, so that no other can make it seem too large. */
function* checkFile(
  reading: ChangedFilesReading,
  { at, schema }: Target,
  written: WrittenFile,
  revisions: Revisions,
): Steps<Checked> {
  const work: Work = { left: limits.schemaStepsMax }
  const file = yield* readFile({ ...reading, work }, at, written, revisions)
  const report = work.left < 0 ? undefined : yield* validateFile(schema, file, work)
  const steps = limits.schemaStepsMax - work.left + stepsPerFault * (report?.faults.length ?? 0)
  // `readFile` has passed over these paths.
  reading.work.left -= steps + ((written.size + revisions.size) >>> 5)
  yield steps * bytesPerStep
  return work.left < 0 ? 'too large' : report && { ...report, showsNames: file.showsNames }
}

function* checkExisting(reading: ChangedFilesReading, ops: readonly Op[]): Steps<Refusal | null> {
  const restrictions = restrictionsAgainst(reading.state.governance, null)
  for (const op of ops) {
    if (!('value' in op) || !op.path.startsWith(schemasFolder)) continue
    // The document was validated by an earlier check.
    const document = asDocument('schema', op.value)
    const name = op.path.slice(schemasFolder.length)
    const one = { name, schema: document.schema, globs: fileGlobsOf(document) }
    const failing: Refusal[] = []
    for (const at of yield* findFiles(reading, one, [], ['/'])) {
      if (reading.work.left < 0 || failing.length === filesShownMax) break
      const checked = yield* checkFile(reading, { ...one, at }, none, none)
      if (checked === 'too large') return tooLarge({ ...one, at })
      if (checked === undefined || checked.faults.length === 0) continue
      // Everybody may read a change of a schema, and why it is blocked.
      const isOpen = !overlapsSome(restrictions, `${at.replace(/\/$/, '')}/**`)
      const faults = isOpen ? checked.faults.slice(0, 1) : [restrictedFault]
      failing.push(misfit({ ...one, at }, faults, checked.showsNames, none))
    }
    if (failing.length > 0) {
      const said = failing.map(({ message }) => message).join(' ')
      const message = `Active files fail the new schema. ${said} Correct them first: \`countersign schema check\` lists all errors.`
      return refusal('SCHEMA_INVALID', message, failing[0]?.details)
    }
    if (reading.work.left < 0) return tooManyFiles(name)
  }
  return null
}

const restrictedFault: SchemaFault = {
  names: [],
  place: '',
  barePlace: '',
  why: 'does not fit',
  code: 'other',
}
const filesShownMax = 5
const faultsShownMax = 3

const pathTo = (at: string, names: SchemaFault['names']): Path =>
  names.reduce<string>((folder, step) => pathOfName(folder, String(step)), at)

const writesUnder = (written: WrittenFile, folder: Path): boolean =>
  [...written.keys()].some((path) => isAtOrBelow(path, folder))

function misfit(
  { at, name }: Target,
  faults: readonly SchemaFault[],
  showsNames: boolean,
  written: WrittenFile,
): Refusal {
  const findings = faults.slice(0, faultsShownMax).map(({ names, place, barePlace, why }) => ({
    place: cut(
      showsNames || writesUnder(written, pathTo(at, names)) ? place : barePlace,
      limits.pathBytesMax,
    ),
    why,
  }))
  const said = findings.map(({ place, why }) => `${place === '' ? 'the file' : place} ${why}`)
  const path = at.replace(/\/$/, '')
  return refusal('SCHEMA_INVALID', `${path}: ${said.join('; ')} (schema ${name}).`, {
    path,
    schema: name,
    findings,
  })
}

function tooLarge({ at, name }: Target): Refusal {
  const steps = limits.schemaStepsMax
  const message = `Checking the file at ${at} takes more than ${steps} steps (schema ${name}). Give its folders a schema each.`
  return refusal('TOO_LARGE', message, { path: at, steps })
}

function tooManyFiles(name: Id): Refusal {
  const steps = limits.fileStepsMax
  const message = `Checking all files takes more than ${steps} steps (schema ${name}). Change fewer files at once, or give the schema narrower paths.`
  return refusal('TOO_LARGE', message, { schema: name, steps })
}

const stepsPerFault = 50
/** The cost of a step of validation and of one path, in the same unit as the bytes of a large value. */
const bytesPerStep = 16
const bytesPerPath = 1024
const bytesPerSlice = 128 * 1024

function* inLargerSteps<T>(steps: Steps<T>): Steps<T> {
  for (let bytes = 0; ;) {
    const step = steps.next()
    if (step.done === true) return step.value
    bytes += bytesPerPath + step.value
    if (bytes < bytesPerSlice) continue
    yield bytes
    bytes = 0
  }
}
