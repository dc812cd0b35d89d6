/** What can be told of a sealed value without opening it: for whom it is sealed, and whether it is text. */
import {
  isSealedBinary,
  readSealedFor,
  recipientMark,
  type FileInput,
  type Path,
} from '../../../../core/approval/index.js'
import type { ChangeScene, ReaderRights } from '../../../../domain/queries/index.js'
import type { EntryContent } from '../../../../core/state-machine/index.js'
import { whoIs, type FaultCause, type ServiceFault } from './faults.js'
import { overlap, type KnownReader } from './known-readers.js'

export type Sealed = Extract<EntryContent, { readonly kind: 'sealed' }>

export function checkSecret(
  reader: KnownReader,
  input: FileInput,
  [path, sealed]: readonly [Path, Sealed],
  scene: ChangeScene,
): ServiceFault | undefined {
  const { mode } = reader
  const who = whoIs(reader, scene)
  const isStored = scene.after !== scene.before
  // Nothing can be sealed for a service before it has joined, and none of its replicas runs yet.
  if (isStored && reader.person !== null && !scene.before.person(reader.person)) return undefined
  const closed = whyClosed(reader, path, sealed, scene.after, isStored)
  if (mode?.kind === 'library') {
    // The library opens only what the service asks for. A secret that was meant for it is probably among that.
    const old = closed && scene.contentAt(path)
    const wasOpen = old?.kind === 'sealed' && !whyClosed(reader, path, old, scene.before)
    return closed && wasOpen ? { ...closed, who, certainty: 'likely' } : undefined
  }
  if (closed !== undefined) return { ...closed, who, certainty: 'certain' }
  const isOwnFile = input.from === path && input.as.startsWith('text')
  if (isOwnFile || !isSealedBinary(sealed.ciphertext)) return undefined
  return { ...binaryCause(path), who, certainty: mode === undefined ? 'if-environment' : 'certain' }
}

/** A secret names its services, so it reaches even one that has no scope and of which no replica is known. */
export function checkUnplacedSecret(
  [path, sealed]: readonly [Path, Sealed],
  readers: readonly KnownReader[],
  scene: ChangeScene,
): readonly ServiceFault[] {
  if (!isSealedBinary(sealed.ciphertext)) return []
  return (readSealedFor(sealed) ?? [])
    .filter(({ service }) => scene.after.services.get(service)?.status === 'described')
    .filter(
      ({ service }) =>
        !readers.some(
          (one) => one.mode?.service === service && one.reads.some((at) => overlap(at, path)),
        ),
    )
    .map(({ service }) => ({ ...binaryCause(path), who: service, certainty: 'if-environment' }))
}

const binaryCause = (path: Path): FaultCause => ({
  path,
  why: `The secret at ${path} is binary, and only text fits there.`,
  advice:
    'Seal it as base64, or put it into another folder and let the file agent write it as a file of its own.',
})

function whyClosed(
  { person, mode }: KnownReader,
  path: Path,
  sealed: Sealed,
  { services }: ReaderRights,
  isStored = false,
): FaultCause | undefined {
  if (mode?.hasIdentity === false) {
    const advice =
      'First start them with the identity file of the service, or use a path that they do not read.'
    return { path, why: `${path} is sealed, and its replicas have no identity to open it.`, advice }
  }
  const targets = readSealedFor(sealed)
  if (targets === null) {
    // A service with a key of its own, as in a KMS, takes the ciphertext from the library or from a template.
    if (mode?.kind !== 'environment') return undefined
    return {
      path,
      why: `${path} is sealed with an external key.`,
      advice: 'Seal it for the service instead.',
    }
  }
  const own = [person, mode?.service].flatMap((name) => services.get(name ?? '') ?? [])
  // The name does not matter: the old and the new name of a service share one identity.
  const isForIt = own.some(({ recipient = '' }) =>
    targets.some(({ mark }) => mark === recipientMark(recipient)),
  )
  const name = own.find(({ recipient }) => recipient !== undefined)?.name
  // An identity that no record accounts for may be the right one.
  if (isForIt || (name === undefined && mode !== undefined)) return undefined
  return {
    path,
    why: `${path} is not sealed for its current recipient.`,
    advice:
      name === undefined
        ? 'Use a path that it does not read.'
        : isStored
          ? 'Seal it again with `countersign sealed reseal` before its replicas restart.'
          : 'Seal it for every service that reads the path, or use a path that it does not read.',
  }
}
