/** Finds the services that a change of documents locks out: by its key, its status, its scope or its recipient. */
import {
  isLayoutPath,
  isRestrictedBy,
  isWithin,
  readSealedFor,
  recipientMark,
  type Path,
  type ServiceRecord,
} from '../../../../core/approval/index.js'
import { paced } from '../../../../base/pacing.js'
import type { Steps } from '../../../../base/steps.js'
import { firstFew } from '../../../../base/wording.js'
import type { ChangeScene, ReaderRights, ReadFilter } from '../../../../domain/queries/index.js'
import { whoIs, type FaultCause, type ServiceFault } from './faults.js'
import type { KnownReader } from './known-readers.js'
import type { StoredValues } from './stored-values.js'

const isRemoved = ({ person }: KnownReader, { after }: ChangeScene): boolean =>
  after.person(person ?? '')?.status === 'removed'

/** A retired service is not meant to start again. Anybody can call a change a part, so running replicas still count. */
export function isRetired(reader: KnownReader, scene: ChangeScene): boolean {
  if (scene.part === undefined) return false
  if (scene.part.removed.includes(reader.person ?? '')) return true
  return isRemoved(reader, scene) && reader.isRunning !== true
}

export function findLockOut(
  reader: KnownReader,
  scene: ChangeScene,
  shown: ReadFilter,
): ServiceFault | undefined {
  // A risk report is kept, and would still be shown when the old replicas of a rename have long stopped.
  if (scene.part?.isManual === true && isRemoved(reader, scene)) {
    return {
      who: whoIs(reader, scene),
      certainty: 'if-running',
      why: 'The nodes would refuse its key.',
      advice: 'Stop its replicas first, and then run `countersign services retire` with its name.',
    }
  }
  const cause = findLostKey(reader, scene) ?? findLostPlace(reader, scene, shown)
  // The library goes on with the values that are open to everybody.
  const certainty = reader.mode?.kind === 'library' ? 'likely' : 'certain'
  return cause && { ...cause, who: whoIs(reader, scene), certainty }
}

function findLostKey(
  { person, keyId }: KnownReader,
  { before, after, writes }: ChangeScene,
): FaultCause | undefined {
  if (person === null) return undefined
  const status = after.person(person)?.status ?? 'removed'
  if (status !== 'active') {
    return {
      why: `${person} would be ${status}, so the nodes would refuse its key.`,
      advice: 'Go ahead if the service is retired or its key was stolen.',
    }
  }
  const written = before.activeKeysOf(person).filter((id) => writes.has(`/sys/keys/${id}`))
  if (written.length === 0) return undefined
  const left = after.activeKeysOf(person)
  const isInUse = keyId !== undefined && written.includes(keyId) && !left.includes(keyId)
  if (left.length > 0 && !isInUse) return undefined
  return {
    why: `It revokes ${left.length === 0 ? `the last key of ${person}` : 'the key that its replicas use'}.`,
    advice: 'Go ahead if the key was stolen. Otherwise give its replicas a new key first.',
  }
}

function findLostPlace(
  reader: KnownReader,
  { before, after }: ChangeScene,
  shown: ReadFilter,
): FaultCause | undefined {
  const { person, reads, signer } = reader
  const named = (place: string): string => (shown.mayWatch(place) ? place : 'a restricted path')
  const scope = after.services.get(person ?? '')?.prefixes ?? []
  if (scope.length > 0) {
    // Without a report, nobody knows that a folder of the old scope is still read.
    const lost = signer === undefined ? undefined : reads.find((place) => !isWithin(scope, place))
    if (lost === undefined) return undefined
    return {
      why: `Its replicas read ${named(lost)}, which would be outside its scope.`,
      advice: 'Keep that folder in the scope until they read another one.',
    }
  }
  const isClosed = (rights: ReaderRights, place: string): boolean =>
    place !== '/' && isRestrictedBy(rights.restrictionsAgainst(person), place.replace(/\/$/, ''))
  const lost = reads.find((place) => isClosed(after, place) && !isClosed(before, place))
  return lost === undefined ? undefined : lostAccess(reader, named(lost))
}

export const lostAccess = ({ person }: KnownReader, what: string): FaultCause => ({
  why: `It would no longer be allowed to read ${what}.`,
  advice:
    person === null
      ? 'First give it a key of its own: `countersign invite NAME --reads PREFIX`.'
      : `Name ${person} among the readers of those paths.`,
})

/** Finds the readers who would need a change that they may read only in part. */
export function* findUnverifiable(scene: ChangeScene): Steps<readonly ServiceFault[]> {
  const stopped = yield* paced(() => scene.stoppedReaders())
  if (stopped === null) return []
  const cause = { why: stopped.why, advice: stopped.advice }
  if (stopped.services.length === 0) return [{ ...cause, who: 'Some readers', certainty: 'likely' }]
  return stopped.services.map((who) => ({ ...cause, who, certainty: 'certain' }))
}

/** Finds the services whose recipient is replaced or removed while values are sealed for it. */
export function* findStrandedSecrets(
  scene: ChangeScene,
  stored: StoredValues,
  shown: ReadFilter,
): Steps<readonly ServiceFault[]> {
  const faults: ServiceFault[] = []
  for (const record of scene.before.services.values()) {
    const { name, recipient } = record
    const { recipient: next, status } = scene.after.services.get(name) ?? {}
    if (recipient === undefined || next === recipient || status === 'removed') continue
    const paths = yield* sealedFor(record, recipientMark(recipient), stored)
    if (paths.length === 0) continue
    const open = paths.filter(shown.sees)
    const which = open.length === 0 ? '' : ` (${firstFew(open, 3)})`
    faults.push({
      who: name,
      certainty: next === undefined ? 'likely' : 'certain',
      why:
        next === undefined
          ? `It would have no recipient, but values are still sealed for it${which}.`
          : `A replica with only the new identity cannot open what is sealed for the old one${which}.`,
      advice:
        next === undefined
          ? 'Keep the recipient, or delete those values first.'
          : 'Keep the old identity in its file until `countersign sealed reseal` has sealed those values again.',
    })
  }
  return faults
}

function* sealedFor(
  { name, prefixes }: ServiceRecord,
  mark: string,
  stored: StoredValues,
): Steps<readonly Path[]> {
  const paths: Path[] = []
  for (const prefix of prefixes.length > 0 ? prefixes : ['/']) {
    for (const [path, content] of (yield* stored.at(prefix)) ?? []) {
      if (content.kind !== 'sealed' || isLayoutPath(path)) continue
      const targets = readSealedFor(content) ?? []
      if (targets.some((one) => one.service === name && one.mark === mark)) paths.push(path)
      yield 0
    }
  }
  return paths
}
