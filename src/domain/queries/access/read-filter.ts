/**
 * The one filter for restricted values and all that is derived from them (docs/operating/read-access.md). Nodes, edges, notices
 * and risk reports ask it. It answers for the moment at which it was made.
 */
import {
  changesRedactedBy,
  documentsAgainst,
  isLayoutPath,
  isPrivacy,
  isRedaction,
  isRestrictedBy,
  isSameProvider,
  isSystemPath,
  overlapsSome,
  type Id,
  type LoginReaders,
  type Path,
  type Readers,
  type ReadRules,
  type Restriction,
} from '../../../core/approval/index.js'
import type { Refusal } from '../../../base/errors.js'
import { redactedContent, redactedText, restrictedText } from '../../../base/redacted.js'
import type { Json } from '../../../core/signing/index.js'
import type { WrittenPath } from '../../../core/state-machine/events.js'
import { areAllRedacted } from '../../../core/state-machine/readers/redactions.js'
import { isOpenBelow, OpenNames, type WrittenTree } from './open-names.js'

/** What signed bytes show. They cannot be cut, so a reader gets all of it or nothing. */
export interface Shown {
  readonly paths: readonly Path[]
  /** A layout names other paths, so its value counts too. It is undefined if it is sealed. */
  readonly layouts: readonly (readonly [path: Path, value: Json | undefined])[]
  /** The changes whose signed bytes it has. */
  readonly changeIds?: readonly string[]
  /** The earlier writes whose values it has. */
  readonly writes?: readonly Write[]
}

type Write = Pick<WrittenPath, 'path' | 'modRevision'>

export interface FilteredState extends WrittenTree {
  /** An unknown change shows nothing. */
  shownBy(changeId: string): Shown
  /** Yields the change that approved the content of a write, and then those that wrote the same content again. */
  writersOf(write: Write): Iterable<string>
  /** Returns the change that made the cluster private. An edge knows it only until its document is edited. */
  madePrivateBy(): { readonly changeId: string; readonly modRevision: number } | undefined
  /** Says who proposed and approved a redacted change, and where to find out why it was redacted. */
  describeRedacted(changeId: string): string
}

/**
 * Returns the filter of a person. Null is a reader without a key. `login` has the groups that a provider has confirmed.
 * It passes only the documents that name one of them, so that the provider cannot pose as a member.
 */
export function filterOf(
  rules: ReadRules,
  person: Id | null,
  state: FilteredState,
  login?: LoginReaders,
): ReadFilter {
  const against = documentsAgainst(rules, person).filter((one) => !namesLogin(one, login))
  return new ReadFilter(against, state, { isAnonymous: person === null })
}

export function namesLogin({ login: named }: Readers, login: LoginReaders | undefined): boolean {
  if (named === undefined || login === undefined || !isSameProvider(named, login)) return false
  return named.groups.some((group) => login.groups.includes(group))
}

/** What a private cluster shows to everybody, as `/status` does. */
const clusterState = /^\/sys\/(cluster|nodes)(\/|$)/

export { restrictedText }

/** Also matches globs, so that a part of one is not taken for a path. A final period ends the sentence. */
const pathInText = /(?<![\w.~*/-])(?:\/[\w.~*-]*[\w~*-])+/g

export class ReadFilter {
  /** True if nothing is hidden from this reader. */
  readonly seesAll: boolean
  /** True if this reader may read every path. Redacted changes may still be hidden. */
  readonly seesAllPaths: boolean
  /** False if a restriction that names all members keeps this reader out. */
  readonly isMember: boolean
  /** True for an anonymous reader of a private cluster, who may not even read its people and rules. */
  readonly isOutsider: boolean
  /** The redacted changes that are withheld from this reader. */
  readonly redacted: ReadonlySet<string>
  readonly #restrictions: readonly Restriction[]
  readonly #state: FilteredState

  /** `documents` are the restrictions and redactions that do not name the reader. */
  constructor(
    documents: readonly Restriction[],
    state: FilteredState,
    { isAnonymous = false } = {},
  ) {
    this.#restrictions = documents.filter((one) => !isRedaction(one))
    this.redacted = documents.length === 0 ? none : new Set(documents.flatMap(changesRedactedBy))
    this.seesAll = documents.length === 0
    this.seesAllPaths = this.#restrictions.length === 0
    this.isMember = !this.#restrictions.some(({ members }) => members)
    this.isOutsider = isAnonymous && this.#restrictions.some(isPrivacy)
    this.#state = state
  }

  /** The reader of a value needs the layout above it, or the value would come in another order or type. */
  readonly sees = (path: Path): boolean => {
    if (this.isOutsider && isSystemPath(path)) return clusterState.test(path)
    return isLayoutPath(path)
      ? new OpenNames(this.#restrictions, this.#state, path).isServed()
      : !isRestrictedBy(this.#restrictions, path)
  }

  /** The holder of a key must find out whether it is registered before it can sign a token. Its id cannot be guessed. */
  mayLookUp(path: Path): boolean {
    return this.sees(path) || /^\/sys\/keys\/[0-9a-f]{64}$/.test(path)
  }

  /** Reports whether the value of this write may be shown, if its path may. */
  readonly seesWrite = (write: Write): boolean =>
    this.redacted.size === 0 || !areAllRedacted(this.#state.writersOf(write), this.redacted)

  /** Reports whether this reader may read the path or prefix, and every path that could exist below it. */
  readonly seesAllBelow = (prefix: string): boolean =>
    this.isOutsider ? clusterState.test(prefix) : isOpenBelow(this.#restrictions, prefix)

  /** Reports whether this reader may read all that a watch of this path or prefix delivers. */
  readonly seesAllOf = (watched: string): boolean =>
    watched.endsWith('/') ? this.seesAllBelow(watched) : this.sees(watched)

  /** A prefix counts as its folder, because `/prod/**` also restricts `/prod`. */
  readonly mayWatch = (prefix: string): boolean =>
    prefix === '/' ? !this.isOutsider : this.sees(prefix.replace(/\/$/, ''))

  readonly seesChange = (changeId: string): boolean =>
    this.seesAll ||
    (!this.isOutsider &&
      !this.redacted.has(changeId) &&
      (this.seesAllPaths || this.seesWhole(this.#state.shownBy(changeId))))

  /** An edge without a key still gets this change, or it would go on serving its copy to everybody. */
  get lastOpenChange(): ReturnType<FilteredState['madePrivateBy']> {
    return this.isOutsider ? this.#state.madePrivateBy() : undefined
  }

  /** Returns undefined unless the change is withheld from this reader only because it is redacted. */
  whyRedacted(changeId: string): string | undefined {
    if (this.isOutsider || !this.redacted.has(changeId)) return undefined
    return this.seesWhole(this.#state.shownBy(changeId))
      ? this.#state.describeRedacted(changeId)
      : undefined
  }

  seesPartOf(changeId: string): boolean {
    return this.#state.shownBy(changeId).paths.some(this.sees)
  }

  /** Reports whether a value that the glob matches may be hidden from this reader. */
  hidesSomeOf(glob: string): boolean {
    return overlapsSome(this.#restrictions, glob)
  }

  seesWhole({ paths, layouts, changeIds = [], writes = [] }: Shown): boolean {
    return (
      paths.every(this.sees) &&
      layouts.every(([path, value]) => this.value(path, value) === value) &&
      !changeIds.some((id) => this.redacted.has(id)) &&
      writes.every(this.seesWrite)
    )
  }

  /** Cuts a layout down to its open names. Returns the same object if nothing in it is hidden. */
  value(path: Path, value: Json | undefined): Json | undefined {
    if (this.seesAllPaths || !isLayoutPath(path)) return value
    return new OpenNames(this.#restrictions, this.#state, path).openPartOf(value)
  }

  /** Like `value`, for an entry or a write at a path that this reader sees. */
  readonly entry = <Entry extends Pick<WrittenPath, 'path' | 'content'>>(entry: Entry): Entry => {
    const { path, content } = entry
    if (content.kind === 'deleted') return entry
    const whole = 'value' in content ? content.value : undefined
    const value = this.value(path, whole)
    return value === whole ? entry : { ...entry, content: { kind: 'value', value } }
  }

  /** A title may say what its change writes, so it is as restricted as the change. */
  readonly titled = <Row extends { readonly changeId: string; readonly title: string }>(
    row: Row,
  ): Row => {
    if (this.seesChange(row.changeId)) return row
    return { ...row, title: this.redacted.has(row.changeId) ? redactedText : restrictedText }
  }

  /** Like `entry`, for a past write, whose value may be redacted. */
  readonly past = <Row extends Write & Pick<WrittenPath, 'content'>>(row: Row): Row =>
    row.content.kind === 'deleted' || this.seesWrite(row)
      ? this.entry(row)
      : { ...row, content: redactedContent }

  /** `known` are paths that the reader has named. */
  isHiddenNamedIn(text: string, known: readonly Path[] = []): boolean {
    if (this.seesAllPaths) return false
    const paths = text.match(pathInText) ?? []
    return paths.some((path) => !path.includes('*') && !known.includes(path) && !this.sees(path))
  }

  /** A sentence that names a hidden path may also describe its value, so all of it is replaced. */
  reason(text: string): string {
    return this.isHiddenNamedIn(text) ? hiddenReason : text
  }

  refusal(refusal: Refusal, known: readonly Path[] = []): Refusal {
    const { code, message, details = {} } = refusal
    if (!this.isHiddenNamedIn(`${message} ${JSON.stringify(details)}`, known)) return refusal
    const next = 'Ask a reader of the restricted paths. See: countersign list /sys/readers/'
    return { code, message: hiddenReason, details: { next } }
  }
}

const none: ReadonlySet<string> = new Set()

const hiddenReason = 'The reason is at a path that you may not read.'
