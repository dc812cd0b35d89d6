/**
 * The effect of a change: every setting whose value, type, name or position may differ for readers afterwards
 * (docs/reference/approval-model.md#the-effect-of-a-change). It errs towards too much, and never lists the values under a prefix.
 *
 * A demand, such as a rule or a freeze, applies if the effect *reaches* one of its globs. A permission, such as a scope
 * or a grant, must *cover* the effect. Below feature level 15, the effect is the paths and nothing else.
 */
import { caches } from '../../../base/caches.js'
import { aside } from '../../../base/pacing.js'
import { mapInSteps } from '../../../base/steps.js'
import { commonStart } from '../../../base/common-start.js'
import { sha256OfText } from '../../signing/hash.js'
import type { Json } from '../../signing/json.js'
import { predates } from '../bodies/features.js'
import { deploymentsPrefix } from '../deployment-path.js'
import type { Rule, PolicyDocument } from '../documents/types.js'
import {
  flattenPath,
  matchBeginning,
  flattenGlob,
  splitWords,
  type FlatGlob,
} from '../forms/flat-name.js'
import {
  globMatchesSegments,
  globsOverlap,
  isSystemPath,
  splitPath,
  parseGlob,
  globCovers,
  type ParsedGlob,
} from '../forms/path.js'
import type { NamedPolicy } from '../governed.js'
import { isLayoutPath } from '../layout-path.js'
import { emptyLayout, namesOfPlace, parseLayout } from '../layouts/layout.js'
import { segmentsOfName } from '../layouts/names.js'
import { limits } from '../limits.js'
import { listOfPart } from '../part-path.js'
import { holdsSealedJson } from '../sealed-json.js'
import type { Glob, Path } from '../types.js'

export interface PoliciesAtLevel {
  readonly featureLevel: number
  policies(): Iterable<NamedPolicy>
}

interface PreparedGlob {
  readonly segments: ParsedGlob
  readonly flat: FlatGlob
}

interface Written {
  readonly path: Path
  readonly segments: readonly string[]
  /** Absent for documents and deployments, which are read by their exact path. */
  readonly setting?: Setting
}

interface Setting {
  /** It acts on a whole folder. `name` and `below` are then those of that folder. */
  readonly isForFolder: boolean
  readonly name: string
  readonly below: ParsedGlob
}

/** The words in the names of a value's members, at any depth. */
type Members = ReadonlySet<string> | 'unknown' | 'any'

/** A setting whose text a layout alters in flat files too, where other spellings meet it. */
interface Mark {
  /** Its flat name under the layout's folder, up to the first list whose items the mark stands for. */
  readonly name: string
  /** The words that follow inside that list. */
  readonly inList: ReadonlySet<string> | undefined
}

/** What a value can change besides its own path. */
export type Inside = Members | Mark

/** Without policies, the effect is the paths and nothing else. That is the rule of the first levels, so it borrows them. */
const pathsOnly: PoliciesAtLevel = { featureLevel: 0, policies: () => [] }

export class Effect {
  /** Set once an answer has depended on which paths have rules of their own, and so on every policy. */
  dependsOnAllPolicies = false
  readonly #written: readonly Written[]
  readonly #members = new Map<Path, readonly Inside[]>()
  readonly #commonStart: string
  readonly #governed: PoliciesAtLevel
  readonly #membersAt: (path: Path) => readonly Inside[]
  readonly #passed: ReadonlyMap<Path, readonly (readonly string[])[]>
  readonly #ofUses: Effect | undefined

  /**
   * `membersAt` applies {@link findMembersAt} to a path's old and new content. It is asked only if that matters. `passed`
   * has the read restrictions that a written document lets somebody past. It reaches them as if it wrote them too.
   * A standing approval also reaches all that its uses can, which is `ofUses`.
   */
  constructor(
    paths: readonly Path[],
    governed: PoliciesAtLevel = pathsOnly,
    membersAt: (path: Path) => readonly Inside[] = () => [],
    passed: Iterable<readonly [Path, Iterable<Path>]> = [],
    ofUses?: Effect,
  ) {
    const written = describeWrites(paths, governed !== pathsOnly)
    const hasParts =
      paths.some((path) => listOfPart(path) !== undefined) && !predates(governed, 'sealedParts')
    this.#written = hasParts ? written.map((one) => this.#asItsList(one)) : written
    this.#commonStart = commonStart(this.#written.flatMap(({ setting }) => setting?.name ?? []))
    this.#governed = governed
    this.#ofUses = ofUses
    if (ofUses !== undefined) this.dependsOnAllPolicies = true
    this.#membersAt = membersAt
    this.#passed = new Map([...passed].map(([path, others]) => [path, [...others].map(splitPath)]))
  }

  reaches(globs: readonly Glob[]): boolean {
    return prepareGlobs(globs).some((glob) => this.#written.some(this.#testFor(glob)))
  }

  /** Returns the written paths through which the change reaches these globs. */
  pathsReaching(globs: readonly Glob[]): readonly Path[] {
    const tests = prepareGlobs(globs).map((glob) => this.#testFor(glob))
    return this.#written.filter((one) => tests.some((test) => test(one))).map(({ path }) => path)
  }

  /**
   * Returns the written paths that a permission for these globs does not cover. It must match the path. If the write
   * also reaches an ordinary rule, it must include that rule's glob, or else the path's whole folder and a part of it.
   */
  pathsOutside(permitted: readonly ParsedGlob[]): readonly Path[] {
    const includes = (glob: ParsedGlob): boolean => permitted.some((one) => globCovers(one, glob))
    const guarded = [...this.#governed.policies()].flatMap(({ document }) =>
      ordinaryGlobs(document).filter((glob) => this.#isNear(glob) && !includes(glob.segments)),
    )
    const isOutside = (written: Written): boolean => {
      const matches = (glob: ParsedGlob): boolean => globMatchesSegments(glob, written.segments)
      if (!permitted.some(matches)) return true
      const reached = guarded.filter(
        (glob) => !matches(glob.segments) && this.#reachesIndirectly(written, glob),
      )
      if (reached.length === 0) return false
      const passed = this.#passed.get(written.path)
      if (passed !== undefined) {
        const isUnder = (names: readonly string[]) => (glob: ParsedGlob) =>
          globMatchesSegments(glob, names)
        const demanding = reached.map(({ segments }) => segments)
        return passed.some(
          (names) => demanding.some(isUnder(names)) && !permitted.some(isUnder(names)),
        )
      }
      const hasPart = ({ segments }: PreparedGlob): boolean =>
        permitted.some((one) => globsOverlap(one, segments))
      return !includes(allUnder(written.segments.slice(0, -1))) || !reached.every(hasPart)
    }
    return this.#written.filter(isOutside).map(({ path }) => path)
  }

  /** Returns one path for each combination of these lists of globs that matches some path, apart from `without`. */
  samplePaths(
    lists: readonly (readonly ParsedGlob[])[],
    without: ReadonlySet<Path>,
  ): Iterable<Path> {
    const samples = new Map<string, Path>()
    for (const { path, segments } of this.#written) {
      let matches = ''
      for (const globs of lists)
        matches += globs.some((glob) => globMatchesSegments(glob, segments)) ? '1' : '0'
      if (!without.has(path)) samples.set(matches, path)
    }
    return samples.values()
  }

  /** Readers put a part into its list or mapping, so it reaches all that this value would if it were sealed whole. */
  #asItsList(written: Written): Written {
    const list = listOfPart(written.path)
    const setting = list === undefined ? undefined : describeWrite(list).setting
    if (setting === undefined) return written
    this.#members.set(written.path, ['any'])
    return { ...written, setting }
  }

  #testFor(glob: PreparedGlob): (written: Written) => boolean {
    const uses = this.#ofUses
    if (uses !== undefined && uses.#written.some(uses.#testFor(glob))) return () => true
    const isNear = this.#isNear(glob)
    return (written) =>
      globMatchesSegments(glob.segments, written.segments) ||
      (isNear && this.#reachesIndirectly(written, glob))
  }

  /** Most globs begin unlike all names of the change. One comparison then saves one for each path. */
  #isNear({ flat }: PreparedGlob): boolean {
    if (predates(this.#governed, 'effects')) return false
    const start = flat.whole[0] ?? ''
    return start.startsWith(this.#commonStart) || this.#commonStart.startsWith(start)
  }

  #reachesIndirectly({ path, setting }: Written, { segments: glob, flat }: PreparedGlob): boolean {
    if (setting === undefined)
      return this.#passed.get(path)?.some((names) => globMatchesSegments(glob, names)) === true
    const { name, below, isForFolder } = setting
    const matched = matchBeginning(flat.whole, name)
    if (matched >= 0 && matched >= this.#ownNameLength(path)) return true
    if (isForFolder) {
      if (globsOverlap(glob, below)) return true
      if (!isLayoutPath(path)) return false
      if (predates(this.#governed, 'markedSpellings')) return false
    }
    // This spares reading the old value for most globs.
    const start = flat.whole[0] ?? ''
    if (!start.startsWith(name) && (flat.whole.length === 1 || !name.startsWith(start)))
      return false
    const all =
      this.#members.get(path) ??
      this.#membersAt(path).filter(
        (one) => typeof one === 'string' || 'name' in one || one.size > 0,
      )
    this.#members.set(path, all)
    return all.some((members) => {
      if (typeof members !== 'string' && 'name' in members) return isMarked(flat, name, members)
      // Readers ignore a sealed layout.
      if (isForFolder && members === 'unknown') return false
      return typeof members === 'string'
        ? splitsAfter(flat, name).some((one) => members === 'any' || !one.isAnywhere) ||
            globsOverlap(glob, below)
        : goesOnWith(flat, name, members)
    })
  }

  /**
   * Returns how much of the path's flat name a rule with `propose` spells out. A glob that names less has no claim to
   * it. So a rule of its own makes `/prod/shop-admin/` independent of `/prod/shop/**`.
   */
  #ownNameLength(path: Path): number {
    this.dependsOnAllPolicies = true
    const named = [...this.#governed.policies()].map(({ document }) => openedPaths(document))
    for (let end = path.length; end > 0; end = path.lastIndexOf('/', end - 1)) {
      const folder = path.slice(0, end)
      if (named.some((paths) => paths.has(folder))) return flattenPath(folder).length
    }
    return 0
  }
}

const splitsAfter = ({ splits }: FlatGlob, name: string): FlatGlob['splits'] =>
  splits.filter(({ before }) => matchBeginning(before, name) === name.length)

const goesOnWith = (glob: FlatGlob, name: string, words: ReadonlySet<string>): boolean =>
  splitsAfter(glob, name).some(({ after }) => after.every((word) => words.has(word)))

/** A mark reaches what a write of its setting would. */
function isMarked(glob: FlatGlob, folder: string, { name, inList }: Mark): boolean {
  if (matchBeginning(glob.whole, folder + name) > folder.length) return true
  return inList !== undefined && goesOnWith(glob, folder + name, inList)
}

export const isOrdinary = ({ kind = 'ordinary' }: Rule): boolean => kind === 'ordinary'

/** Decoded documents are immutable, so what follows from them is computed once. */
const prepareGlobs = caches.memoize((globs: readonly Glob[]): readonly PreparedGlob[] =>
  globs.map((glob) => ({ segments: parseGlob(glob) ?? [], flat: flattenGlob(glob) })),
)

const ordinaryGlobs = caches.memoize((policy: PolicyDocument): readonly PreparedGlob[] =>
  policy.rules.filter(isOrdinary).flatMap(({ paths }) => prepareGlobs(paths)),
)

/** Returns the paths and folders that the ordinary rules with `propose` spell out. */
const openedPaths = caches.memoize((policy: PolicyDocument): ReadonlySet<Path> => {
  const rules = policy.rules.filter((rule) => isOrdinary(rule) && rule.propose !== undefined)
  return new Set(rules.flatMap(({ paths }) => paths.map((glob) => glob.replace(/\/\*\*$/, ''))))
})

const largeLists = caches.recent<string, readonly Written[]>(8)

function describeWrites(paths: readonly Path[], needsSettings: boolean): readonly Written[] {
  if (paths.length <= limits.opsMax) return paths.map(needsSettings ? describeWrite : describePath)
  const name = `paths ${sha256OfText(paths.join())}`
  return largeLists.of(name, () => aside(name, mapInSteps(paths, describeWrite)))
}

const describePath = (path: Path): Written => ({ path, segments: splitPath(path) })

export function describeWrite(path: Path): Written {
  const segments = splitPath(path)
  if (isSystemPath(path) || path.startsWith(deploymentsPrefix)) return { path, segments }
  // The section DEFAULT of an INI file gives its settings to all other sections.
  const defaults = segments.indexOf('DEFAULT')
  const isForFolder = defaults >= 0 || isLayoutPath(path)
  const top = isForFolder ? segments.slice(0, defaults >= 0 ? defaults : -1) : segments
  const name = top.length === 0 ? '' : flattenPath(`/${top.join('/')}`)
  return { path, segments, setting: { isForFolder, name, below: allUnder(top) } }
}

function allUnder(folder: readonly string[]): ParsedGlob {
  return [...folder.map((text) => ({ kind: 'literal', text }) as const), { kind: 'deep' }]
}

/**
 * Takes an op or the content of a path. Readers get the members of a mapping or a list as settings of their own, and a
 * sealed value may have some. Readers unfold one that is marked as JSON, so it can have any.
 */
export function findMembers(content: object = {}): Members {
  if ('value' in content) return addWords(content.value, new Set())
  if (holdsSealedJson(content)) return 'any'
  return ['sealed', 'ciphertext', 'detached'].some((field) => field in content)
    ? 'unknown'
    : new Set()
}

/** A layout has marks in place of members. */
export function findMembersAt(path: Path, content: object = {}): readonly Inside[] {
  if (!isLayoutPath(path) || !('value' in content)) return [findMembers(content)]
  return findMarkedSegments(content.value as Json).map(describeMark)
}

/** Returns the relative paths in a layout's `float` and `quotes`, with `*` for the items of a list. */
export function findMarkedSegments(value: Json | undefined): readonly (readonly string[])[] {
  const { float, quotes } = parseLayout(value) ?? emptyLayout
  return [...float, ...quotes.keys()].map((place) =>
    namesOfPlace(place).flatMap((name) => (name === '*' ? name : segmentsOfName(name))),
  )
}

export function describeMark(segments: readonly string[]): Mark {
  const list = segments.indexOf('*')
  const outside = list < 0 ? segments : segments.slice(0, list)
  return {
    name: outside.map((segment) => flattenPath(`/${segment}`)).join(''),
    inList: list < 0 ? undefined : new Set(segments.slice(list).flatMap(splitWords)),
  }
}

function addWords(value: unknown, words: Set<string>): Set<string> {
  if (typeof value !== 'object' || value === null) return words
  for (const [name, member] of Object.entries(value)) {
    for (const word of Array.isArray(value) ? ['0'] : splitWords(name)) words.add(word)
    addWords(member, words)
  }
  return words
}
