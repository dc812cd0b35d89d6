/** Finds the values that a change moves to a prefix which one of their readers does not read yet. */
import {
  isAtOrBelow,
  isWithin,
  placesOf,
  type FileInput,
  type Path,
} from '../../../../core/approval/index.js'
import { eachInSteps } from '../../../../base/lists-in-steps.js'
import type { Steps } from '../../../../base/steps.js'
import { firstFew } from '../../../../base/wording.js'
import type { ChangeScene, ReadFilter, Writes } from '../../../../domain/queries/index.js'
import { canonicalText } from '../../../../core/signing/index.js'
import type { EntryContent } from '../../../../core/state-machine/index.js'
import { whoIs, type FaultCause, type ServiceFault } from './faults.js'
import type { KnownReader } from './known-readers.js'
import type { StoredContents } from './stored-values.js'

/** Bounds the work for a change that writes one name into many folders. */
const foldersMax = 8

export class MovedValues {
  readonly #scene: ChangeScene
  readonly #writes: Writes
  readonly #shown: ReadFilter
  readonly #shared: ReadonlySet<string>
  /** For each name, the folders in which the change creates it. */
  #created: Map<string, string[]> | undefined

  constructor(scene: ChangeScene, writes: Writes, shown: ReadFilter) {
    this.#scene = scene
    this.#writes = writes
    this.#shown = shown
    this.#shared = new Set(
      [...scene.after.services.values()].flatMap(({ defaultPrefixes = [] }) =>
        defaultPrefixes.slice(1),
      ),
    )
  }

  *lostBy(
    reader: KnownReader,
    input: FileInput,
    { lost, after }: { readonly lost: readonly Path[]; readonly after: StoredContents },
  ): Steps<readonly ServiceFault[]> {
    if (!input.from.endsWith('/')) return []
    const created = (this.#created ??= yield* this.#findCreated())
    const places = placesOf(input)
    const { prefixes = [], defaultPrefixes = [] } =
      this.#scene.after.services.get(reader.person ?? '') ?? {}
    const moved = new Map<string, { readonly path: Path; readonly names: string[] }>()
    for (const path of lost) {
      yield 0
      const name = path.slice(places.find((place) => isAtOrBelow(path, place))?.length)
      if (places.some((place) => after.has(place + name))) continue
      // Without one of these signs, two services may just have a setting of the same name.
      const written = (created.get(name) ?? []).filter(
        (folder) =>
          this.#shared.has(folder) ||
          prefixes.includes(folder) ||
          mayBeSame(this.#scene.contentAt(path), this.#writes.get(folder + name)),
      )
      const to = [...defaultPrefixes, ...written].find(
        (folder) => !isWithin(places, folder) && this.#willHave(folder + name),
      )
      if (to === undefined) continue
      const known = moved.get(to) ?? { path, names: [] }
      known.names.push(name)
      moved.set(to, known)
    }
    return Array.from(moved, ([to, { path, names }]): ServiceFault => {
      const { why, advice } = whyUnread(reader, to, this.#scene)
      const who = whoIs(reader, this.#scene)
      return {
        who,
        certainty: 'likely',
        path,
        why: `It would lose ${firstFew(names, 3)}, because ${why}.`,
        advice,
      }
    })
  }

  #willHave(path: Path): boolean {
    if (this.#writes.has(path)) return this.#writes.get(path) !== undefined
    return this.#shown.sees(path) && this.#scene.contentAt(path) !== undefined
  }

  *#findCreated(): Steps<Map<string, string[]>> {
    const created = new Map<string, string[]>()
    yield* eachInSteps(this.#writes, ([path, content]) => {
      if (content === undefined || this.#scene.contentAt(path) !== undefined) return
      for (const { index } of path.matchAll(/\//g)) {
        const folders = created.get(path.slice(index + 1)) ?? []
        if (folders.length < foldersMax) folders.push(path.slice(0, index + 1))
        created.set(path.slice(index + 1), folders)
      }
    })
    return created
  }
}

function mayBeSame(old: EntryContent | undefined, next: EntryContent | undefined): boolean {
  if (old === undefined || next === undefined) return false
  if (old.kind === 'sealed' || next.kind === 'sealed') return old.kind === next.kind
  return canonicalText(old.value) === canonicalText(next.value)
}

/** Services with the same reason share a finding, so the advice names none of them. */
function whyUnread({ person, mode }: KnownReader, to: string, { after }: ChangeScene): FaultCause {
  const { status, prefixes, defaultPrefixes = [] } = after.services.get(person ?? '') ?? {}
  const isExec = mode === undefined || mode.kind === 'environment'
  if (status === 'active' && !isWithin(isExec ? defaultPrefixes : prefixes, to)) {
    return {
      why: `${to} is not among its prefixes`,
      advice: `First run \`countersign invite SERVICE --reads ${to}\`, and restart its replicas with that prefix.`,
    }
  }
  if (isExec) {
    return {
      // A risk report keeps this sentence after the replicas have restarted.
      why: `some of its replicas ran without ${to} when this was checked`,
      advice: `First restart exec on all of them. If its command names prefixes, add ${to} there. \`countersign services\` shows which still need it.`,
    }
  }
  const [what, field] =
    mode.kind === 'files' ? ["its agent's plan", 'from'] : ['its call of openConfig', 'prefix']
  return {
    why: `${what} does not join ${to} with its other values`,
    advice: `First add ${to} to \`${field}\` there, and restart all its replicas.`,
  }
}
