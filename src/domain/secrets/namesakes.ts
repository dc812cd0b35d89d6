/** Finds the paths of one name between which a secret may have been copied. */
import { mayBeSummary, readSealedFor, type Path } from '../../core/approval/index.js'
import { groupedBy } from '../../base/grouped-by.js'
import type { Steps } from '../../base/steps.js'
import type { Past } from './past.js'
import { nameOf, type SecretVersion, type SecretVersions } from './secret-versions.js'

/** By each key for which they were ever sealed, and by their path without the environment. */
type PathsByTie = ReadonlyMap<string, readonly { readonly path: Path }[]>

/** Hundreds of services can have a secret of one name, so each name is indexed once. */
export class SecretNamesakes {
  readonly #now: Past
  readonly #history: SecretVersions
  readonly #names = new Map<string, PathsByTie>()
  readonly #twins = new Map<string, readonly Path[]>()

  constructor(now: Past, history: SecretVersions) {
    this.#now = now
    this.#history = history
  }

  /** Returns those that were sealed for one of these keys, and the same path in other environments, sealed or plain. */
  *tiedTo(path: Path, keys: readonly string[]): Steps<readonly Path[]> {
    const byTie = this.#names.get(nameOf(path)) ?? (yield* this.#index(path))
    this.#names.set(nameOf(path), byTie)
    const rest = withoutEnvironment(path)
    const twins = this.#twins.get(rest) ?? (yield* this.#now().writtenTwins({ path }))
    this.#twins.set(rest, twins)
    const sealed = [...new Set([...keys, rest])].flatMap((tie) => byTie.get(tie) ?? [])
    return [...sealed.map((one) => one.path), ...twins]
  }

  *#index(like: Path): Steps<PathsByTie> {
    const ties: { readonly path: Path; readonly tie: string }[] = []
    for (const [path, proposals] of yield* this.#history.namedLike(like)) {
      const contents = proposals.some(({ keyReference }) => mayBeSummary(keyReference))
        ? (yield* this.#history.at(path)).versions.map(({ content }) => content)
        : proposals.map(
            ({ keyReference }) => ({ kind: 'sealed', keyReference, ciphertext: '' }) as const,
          )
      for (const tie of new Set([...contents.flatMap(keysOf), withoutEnvironment(path)]))
        ties.push({ path, tie })
      yield 0
    }
    return groupedBy(ties, ({ tie }) => tie)
  }
}

/** A path at the top has no environment. */
const withoutEnvironment = (path: Path): string => path.replace(/^\/[^/]*\//, '*/')

/** A renamed service keeps its identity, and a service with a new identity keeps its name. */
export function keysOf(content: SecretVersion['content']): readonly string[] {
  if (content.kind !== 'sealed') return []
  const services = readSealedFor(content)
  return services?.flatMap(({ service, mark }) => [service, mark]) ?? [content.keyReference]
}
