/**
 * Tells from the history who has seen a secret (docs/reference/sealed-values.md#who-has-seen-a-secret). A new ciphertext may hold the old
 * secret, and only its length can show that it does not. So nobody drops out of the answer: they only become less certain.
 */
import {
  isSealedJson,
  listOfPart,
  partsName,
  readSealedFor,
  type Id,
  type Ms,
  type Path,
} from '../../core/approval/index.js'
import type { Steps } from '../../base/steps.js'
import type { EntryView } from '../queries/index.js'
import { sealedBytes } from './age-file.js'
import type { KeyFolder } from './key-folders.js'
import { keysOf, SecretNamesakes } from './namesakes.js'
import type { Past } from './past.js'
import { SecretVersions, type SecretVersion, type SecretHistory } from './secret-versions.js'

type SealedContent = Extract<EntryView['content'], { readonly kind: 'sealed' }>

export interface Exposure {
  readonly path: Path
  readonly sealedBy: Id | null
  readonly sealedAt: Ms | null
  /** They sealed this ciphertext, or it is sealed for them. */
  readonly knownTo: readonly Id[]
  /** They had another ciphertext that may hold the same secret. */
  readonly maybeKnownTo: readonly Id[]
  /** They only had a value of another length, which may still share a part with this one. */
  readonly formerlyKnownTo: readonly Id[]
  /** True if the history has a plain value that may be this secret. */
  readonly wasPlain: boolean
  /** False if some of the history is restricted, so that others may know it too. */
  readonly isHistoryComplete: boolean
  /** It is sealed for these. Empty if its key is external. */
  readonly services: readonly Id[]
}

export interface Exposures {
  readonly exposures: readonly Exposure[]
  readonly keyFolders: readonly KeyFolder[]
}

/** What is known of those in `maybeKnownTo`. An author's tag cannot tell more, because it takes the plain secret. */
export const alikeSecretText =
  'another secret that could be the same text, such as one of equal length in another environment or an earlier version'

/** Answers for each sealed value under the prefix, in the order of their paths. */
export function* whoHasSeen(now: Past, prefix: string): Steps<readonly Exposure[]> {
  const history = new SecretVersions(now)
  const namesakes = new SecretNamesakes(now, history)
  const exposures: Exposure[] = []
  for (const path of yield* now().sealedPaths({ prefix })) {
    const content = now().get(path, 'tree')?.content
    // It may have been replaced since it was listed.
    if (content?.kind !== 'sealed') continue
    const { versions, isComplete } = yield* readRelated(history, path, namesakes)
    exposures.push({ path, ...compareVersions(content, versions), isHistoryComplete: isComplete })
    yield 0
  }
  return exposures
}

/** A ciphertext is bound to its path, so a rename, a promotion and a move to a shared prefix all seal it again. */
function* readRelated(
  history: SecretVersions,
  start: Path,
  namesakes: SecretNamesakes,
): Steps<SecretHistory> {
  const related = new Set([start])
  const versions: SecretVersion[] = []
  let isComplete = true
  for (const path of related) {
    const own = yield* history.at(path)
    isComplete &&= own.isComplete
    for (const version of own.versions) {
      versions.push(version)
      for (const deleted of version.deleted) related.add(deleted)
    }
    related.add(listOfPart(path) ?? path)
    const keys = own.versions.flatMap(({ content }) => keysOf(content))
    if (keys.length === 0) continue
    for (const other of yield* namesakes.tiedTo(path, keys)) related.add(other)
    yield 0
  }
  return { versions, isComplete }
}

const servicesOf = (sealed: SealedContent): readonly Id[] =>
  readSealedFor(sealed)?.map(({ service }) => service) ?? []

function compareVersions(
  secret: SealedContent,
  versions: readonly SecretVersion[],
): Omit<Exposure, 'path' | 'isHistoryComplete'> {
  const same = versions.filter(
    ({ content }) => content.kind === 'sealed' && content.ciphertext === secret.ciphertext,
  )
  const alike = versions.filter(({ content }) => mayHold(content, secret))
  const holdersOf = (some: readonly SecretVersion[]): readonly Id[] =>
    some.flatMap(({ content, sealer }) =>
      content.kind === 'sealed' ? [...(sealer ? [sealer.by] : []), ...servicesOf(content)] : [],
    )
  const known = new Set([...holdersOf(same), ...servicesOf(secret)])
  const maybe = new Set([...known, ...holdersOf(alike)])
  return {
    sealedBy: same[0]?.sealer?.by ?? null,
    sealedAt: same[0]?.sealer?.at ?? null,
    knownTo: [...known],
    maybeKnownTo: [...maybe].filter((id) => !known.has(id)),
    formerlyKnownTo: [...new Set(holdersOf(versions))].filter((id) => !maybe.has(id)),
    services: servicesOf(secret),
    wasPlain: alike.some(({ content }) => content.kind !== 'sealed'),
  }
}

/** A list or mapping can change its length around the same secret, so only that of a text counts. */
const lengthOf = ({ ciphertext }: SealedContent): number | undefined =>
  isSealedJson(ciphertext) ? undefined : sealedBytes(ciphertext)

function mayHold(content: SecretVersion['content'], secret: SealedContent): boolean {
  const length = lengthOf(secret)
  const fits = (other: number | undefined): boolean =>
    length === undefined || other === undefined || other === length
  const holds = (value: unknown): boolean =>
    typeof value === 'object' && value !== null
      ? Object.values(value).some(holds)
      : fits(Buffer.byteLength(String(value)))
  if (content.kind === 'sealed') return fits(lengthOf(content))
  // A list with sealed parts has only their names.
  return !JSON.stringify(content.value).includes(`"${partsName}":`) && holds(content.value)
}
