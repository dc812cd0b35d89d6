/** Finds what a change would keep from its readers. Nothing that is found may reveal a restricted value. */
import {
  deploymentsPrefix,
  isLayoutPath,
  isSystemPath,
  layoutPathsOver,
  listOfPart,
  placesOf,
  type FileInput,
  isAtOrBelow,
} from '../../../../core/approval/index.js'
import { eachInSteps } from '../../../../base/lists-in-steps.js'
import { pushAll } from '../../../../base/lists.js'
import { paced } from '../../../../base/pacing.js'
import type { ChangeScene, Writes } from '../../../../domain/queries/index.js'
import { checkParts } from './check-parts.js'
import { findLockOut, findStrandedSecrets, findUnverifiable, isRetired } from './check-rights.js'
import { checkUnplacedSecret } from './check-secrets.js'
import type { ServiceFault } from './faults.js'
import type { KnownReader } from './known-readers.js'
import { findLaterValues } from './later-values.js'
import { warnOfLaxerPrefixes } from './laxer-prefixes.js'
import { untrustedShare } from './limits.js'
import { StoredValues } from './stored-values.js'
import { choiceName } from '../../../../domain/risk/index.js'
import { InputCheck, takesAll, type CheckOptions, type AnalysisRound } from './check-input.js'

export interface Checked {
  readonly faults: readonly ServiceFault[]
  readonly warnings: readonly string[]
  /** True if the limits left something unchecked. */
  readonly isPartial: boolean
}

export async function checkServices(options: CheckOptions): Promise<Checked> {
  const { scene, timeSlices, readers, isTrusted } = options
  if (scene.rollback === 'granted') return checkRollback(options)
  const isOfDocuments = scene.after !== scene.before
  const faults: ServiceFault[] = []
  if (isTrusted && scene.hasRestrictions)
    pushAll(faults, await timeSlices.run(findUnverifiable(scene)))
  if (isTrusted) pushAll(faults, await timeSlices.run(checkParts(scene)))
  const lists = new Set<string | undefined>()
  const folders = new Set<string>()
  await timeSlices.run(
    eachInSteps(scene.writes, ([path, content]) => {
      if (isSystemPath(path)) return
      lists.add(listOfPart(path))
      for (let at = 0; at >= 0; at = path.indexOf('/', at + 1)) folders.add(path.slice(0, at + 1))
      if (isTrusted && content?.kind === 'sealed')
        pushAll(faults, checkUnplacedSecret([path, content], readers, scene))
    }),
  )
  const hasLayout = [...scene.writes.keys()].some(isLayoutPath)
  const isWritten = (from: string): boolean =>
    isOfDocuments ||
    folders.has(from) ||
    lists.has(from) ||
    scene.writes.has(from) ||
    (hasLayout && layoutPathsOver(from).some((path) => scene.writes.has(path)))
  const isReached = (input: FileInput): boolean => placesOf(input).some(isWritten)
  const isPlain =
    !isOfDocuments &&
    [...scene.writes.values(), ...scene.planned.values()].every(
      (content) => content !== undefined && content.kind !== 'sealed',
    )
  const reached: (readonly [KnownReader, readonly FileInput[]])[] = []
  const reads = new Set<string>()
  await timeSlices.run(
    eachInSteps(readers, (reader) => {
      if (isRetired(reader, scene)) return
      const all = inputsOf(reader, scene)
      if (isTrusted && !isOfDocuments && all.some(isReached))
        for (const place of all.flatMap(placesOf)) reads.add(place)
      const inputs = all.filter((one) => !(isPlain && takesAll(one)) && isReached(one))
      if (isOfDocuments || inputs.length > 0) reached.push([reader, inputs])
    }),
  )
  const ends = await timeSlices.run(findLaterValues(scene, [...reads]))
  const warnings = ends.map(({ warning }) => warning)
  if (isTrusted && isOfDocuments)
    pushAll(warnings, await timeSlices.run(warnOfLaxerPrefixes(scene)))
  if (reached.length === 0 && !isOfDocuments) return { faults, warnings, isPartial: false }

  const filters = await timeSlices.run(paced(() => scene.filters()))
  const stored = new StoredValues(scene, isTrusted ? 1 : untrustedShare)
  const check = new InputCheck(options, filters, stored)
  if (scene.choices !== undefined) {
    for (const ops of scene.choices.tried) {
      const writes: Writes = new Map(ops.map(({ path, value }) => [path, { kind: 'value', value }]))
      const round: AnalysisRound = { writes, isInPlan: false, views: new Map() }
      const of = `${choiceName(ops)} of the standing approval ${scene.choices.name}`
      for (const [reader, inputs] of reached) {
        if (timeSlices.isSpent()) await timeSlices.next()
        for (const input of inputs) {
          const isRead = placesOf(input).some((place) =>
            ops.some(({ path }) => isAtOrBelow(path, place)),
          )
          if (check.isSpent || !isRead) continue
          for (const fault of await check.run(reader, input, round))
            faults.push({ ...fault, of: input.shared === undefined ? choiceName(ops) : of })
        }
      }
    }
    pushAll(warnings, check.warnings)
    const isCut = check.isSpent || scene.choices.untried.length > 0
    return { faults, warnings, isPartial: isCut || stored.isPartial || check.isPartial }
  }
  const rounds: AnalysisRound[] = [{ writes: scene.writes, isInPlan: false, views: new Map() }]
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
    pushAll(faults, await timeSlices.run(findStrandedSecrets(scene, stored, filters.shown)))
  for (const [reader, inputs] of reached) {
    if (timeSlices.isSpent()) await timeSlices.next()
    const lockOut = isOfDocuments ? findLockOut(reader, scene, filters.shown) : undefined
    if (lockOut !== undefined) faults.push(lockOut)
    for (const input of lockOut === undefined ? inputs : []) {
      for (const round of rounds) pushAll(faults, await check.run(reader, input, round))
    }
  }
  pushAll(warnings, check.warnings)
  return { faults, warnings, isPartial: stored.isPartial || check.isPartial }
}

async function checkRollback(options: CheckOptions): Promise<Checked> {
  const { scene, timeSlices, readers, isTrusted } = options
  const stored = new StoredValues(scene, 1)
  const check = new InputCheck(options, await timeSlices.run(paced(() => scene.filters())), stored)
  const round: AnalysisRound = { writes: scene.writes, isInPlan: false, views: new Map() }
  const paths = [...scene.writes.keys()]
  const isWritten = (place: string): boolean => paths.some((path) => isAtOrBelow(path, place))
  const faults: ServiceFault[] = []
  for (const reader of isTrusted ? readers : []) {
    if (timeSlices.isSpent()) await timeSlices.next()
    for (const input of inputsOf(reader, scene)) {
      if (input.shared !== undefined && placesOf(input).some(isWritten))
        pushAll(faults, await check.runRollback(reader, input, round))
    }
  }
  return { faults, warnings: [], isPartial: stored.isPartial || check.isPartial }
}

/** A service with a scope is tried as an environment until a replica says how it reads. */
function inputsOf(
  { mode, reads, person, gained }: KnownReader,
  { after }: ChangeScene,
): readonly FileInput[] {
  if (mode?.kind === 'files') return mode.inputs ?? []
  if (mode === undefined && after.services.get(person ?? '')?.status !== 'active') return []
  const settings = reads.filter((from) => mode !== undefined || !from.startsWith(deploymentsPrefix))
  const omitsFlags = (mode?.live ?? []).length > 0
  const inputs = settings.map((from) => ({
    from,
    as: mode?.kind === 'library' || !from.endsWith('/') ? 'any' : 'environment',
    omitsFlags,
    isOptional: mode === undefined && !from.endsWith('/'),
  }))
  const [first, ...shared] = inputs.filter(({ from }) => from.endsWith('/'))
  const isJoined = mode !== undefined || gained !== undefined
  if (first === undefined || shared.length === 0 || !isJoined) return inputs
  return [
    { ...first, shared: shared.map(({ from }) => from) },
    ...inputs.filter(({ from }) => !from.endsWith('/')),
  ]
}
