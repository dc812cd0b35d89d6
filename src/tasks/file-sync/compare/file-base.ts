/**
 * The base of a three-way comparison: what a copy of the files and the cluster had at each path when they last agreed
 * on it. A proposed value joins the base only when its change takes effect, so that a rejected edit stays an edit.
 */
import { existsSync } from 'node:fs'
import { isLayoutPath, isOpen } from '../../../core/approval/index.js'
import { caches } from '../../../base/caches.js'
import { CountersignError } from '../../../base/errors.js'
import { groupedBy } from '../../../base/grouped-by.js'
import type { DiffView, EntryView } from '../../../domain/queries/index.js'
import { canonicalText } from '../../../core/signing/index.js'
import type { EntryContent } from '../../../core/state-machine/index.js'
import type { CountersignClient } from '../../../client/api/index.js'
import { exactLine } from '../../../domain/differences/index.js'
import type { LocalState } from './local-state.js'
import type { Setting } from '../read/setting.js'
import {
  fieldPathOf,
  listOfPart,
  PlainValue,
  type RawValue,
} from '../../../domain/formats/index.js'
import { fieldsOf, takeOut } from '../secrets/split-secrets.js'
import type { Facts, SettingPair } from './verdicts.js'

/** The paths in the order of the files, each with the fingerprint of how it is written. */
type Form = readonly (readonly [path: string, written: string])[]

interface Proposal {
  readonly changeId: string
  readonly pairs: Readonly<Record<string, SettingPair>>
  /** Set if the change writes a layout. */
  readonly form?: Form
}

interface BaseRecord {
  /** Null where the two have differed from the start. A path that is not listed was in neither. */
  readonly pairs: Readonly<Record<string, SettingPair | null>>
  readonly form?: Form | undefined
  readonly proposals: readonly Proposal[]
  readonly secrets: readonly string[]
}

/** No value has this fingerprint, so the file counts as edited. */
const edited = 'edited'

/** An author who overrules the cluster may have said that the file is not to have the setting. */
const isInFile = (pair: SettingPair | null): boolean =>
  pair !== null && pair.cluster !== '' && pair.file !== '' && pair.file !== edited

export class FileBase {
  /** Paths at which the files have had a secret. They stay secret, also if their change is rejected or rolled back. */
  readonly secrets: Set<string>
  readonly #state: LocalState
  readonly #below: string
  readonly #copy: string
  readonly #isNew: boolean
  readonly #pairs: Map<string, SettingPair | null>
  #form: Form | undefined
  #proposals: readonly Proposal[]

  private constructor(state: LocalState, below: string, copy: string, record?: BaseRecord) {
    this.#state = state
    this.#below = below
    this.#copy = copy
    this.#isNew = record === undefined
    this.#pairs = new Map(Object.entries(record?.pairs ?? {}))
    this.#form = record?.form
    this.#proposals = record?.proposals ?? []
    this.secrets = new Set(record?.secrets)
  }

  /** `copy` is the real path of the file or folder. */
  static async read(state: LocalState, below: string, copy: string): Promise<FileBase> {
    const name = ['base', below, copy]
    return new FileBase(state, below, copy, (await state.read(name)) as BaseRecord | undefined)
  }

  /** Takes in the proposals that had taken effect by the revision that is compared. */
  async catchUp(
    client: Pick<CountersignClient, 'getChange'>,
    revision: number,
    entries: readonly Pick<EntryView, 'path' | 'changeId'>[],
  ): Promise<void> {
    const waiting: Proposal[] = []
    const writers = new Map(entries.map(({ path, changeId }) => [path, changeId]))
    for (const proposal of this.#proposals) {
      // A large change is slow to fetch, and its values usually show that it has taken effect.
      const paths = Object.keys(proposal.pairs)
      if (paths.length > 0 && paths.every((path) => writers.get(path) === proposal.changeId)) {
        this.#takeIn(proposal, paths)
        continue
      }
      const read = await client.getChange(proposal.changeId).catch((thrown: unknown) => {
        const { code } = CountersignError.from(thrown)
        if (code === 'TOKEN_NEEDED' || code === 'NOT_A_READER') waiting.push(proposal)
        else if (code !== 'UNKNOWN_CHANGE') throw thrown
        return undefined
      })
      if (read === undefined) continue
      const activatedAt = read.value.activation?.index
      if (activatedAt !== undefined && activatedAt <= revision)
        this.#takeIn(proposal, read.value.paths)
      else if (isOpen(read.value) || activatedAt !== undefined) waiting.push(proposal)
    }
    this.#proposals = waiting
  }

  #takeIn({ pairs, form }: Proposal, written: readonly string[]): void {
    for (const path of written) {
      const pair = pairs[path]
      if (pair !== undefined) this.#set(path, pair)
    }
    this.#form = form ?? this.#form
  }

  /**
   * A list is split as the cluster seals it, so a colleague who seals it in another way changes the file's fingerprints.
   * This renews those of each list that is unedited when it is split in the old way. `readWhole` gives the unsplit lists.
   */
  followSealing(
    settings: readonly Setting[],
    active: ReadonlyMap<string, EntryContent>,
    readWhole: () => readonly Setting[],
  ): void {
    const basedParts = groupedBy(
      this.paths.filter((path) => this.#pairs.get(path)?.file !== ''),
      listOfPart,
    )
    const parts = groupedBy(settings, ({ partOf }) => partOf)
    let wholes: ReadonlyMap<string, Setting> | undefined
    for (const list of settings) {
      const { path } = list
      const pair = this.#pairs.get(path)
      const content = active.get(path)
      const had = basedParts.get(path) ?? []
      const has = parts.get(path) ?? []
      if (!pair || content === undefined || had.length + has.length === 0) continue
      if (this.#isUnedited(list) || pair.cluster === this.#ofContent(path, content)) continue
      wholes ??= new Map(readWhole().map((one) => [one.path, one]))
      const whole = wholes.get(path)
      if (whole === undefined) continue
      const sealed = new Set(had.map(fieldPathOf))
      const fields = fieldsOf(path, whole.value).filter((field) => sealed.has(field.path))
      const earlier = takeOut(whole, fields)
      // Of a secret that was never compared, nobody knows whether it is edited. That only holds up the list that it joins.
      const unknown = earlier.filter((one) => {
        const its = this.#pairs.get(one.path)
        return its === null || its?.isUncompared === true
      })
      if (!earlier.every((one) => unknown.includes(one) || this.#isUnedited(one))) continue
      if (!unknown.every((one) => has.some((part) => part.path === one.path))) {
        if (content.kind === 'sealed') this.#pairs.set(path, null)
        continue
      }
      for (const one of [list, ...has.filter((part) => !had.includes(part.path))]) {
        const cluster = this.#pairs.get(one.path)?.cluster ?? ''
        this.#set(one.path, { ...this.#pairOf(one.path, one, undefined), cluster })
      }
      // The file has not deleted the parts that it no longer has.
      for (const gone of had.filter((one) => !has.some((part) => part.path === one)))
        this.#set(gone, { file: '', text: '', cluster: this.#pairs.get(gone)?.cluster ?? '' })
    }
  }

  #isUnedited(setting: Setting): boolean {
    const pair = this.#pairs.get(setting.path)
    const { file, text } = this.#ofSetting(setting)
    return pair?.file === file || pair?.text === text
  }

  /** Returns the fingerprints of a path at which the two differ. A new base notes that they have never agreed. */
  look({ path, before }: DiffView, setting: Setting | undefined): Pick<Facts, 'base' | 'now'> {
    if (this.#isNew && !this.#pairs.has(path)) this.#pairs.set(path, null)
    const pair = this.#pairs.get(path)
    const base = pair === undefined ? { file: '', cluster: '', text: '' } : pair
    return { base, now: this.#pairOf(path, setting, before) }
  }

  get paths(): readonly string[] {
    return [...this.#pairs.keys()]
  }

  /** The paths that both had, and whether the value was a list or a mapping. */
  get shapes(): readonly { readonly path: string; readonly isStructured: boolean }[] {
    return [...this.#pairs].flatMap(([path, pair]) =>
      pair === null || pair.file === '' || pair.cluster === ''
        ? []
        : { path, isStructured: pair.isStructured === true },
    )
  }

  /** Notes that the file has no edit to propose at this path. */
  settle(path: string, setting: Setting | undefined, active: EntryContent | undefined): void {
    this.#set(path, this.#pairOf(path, setting, active))
    if (active?.kind === 'sealed') this.secrets.add(path)
    else if (active !== undefined) this.secrets.delete(path)
  }

  /** Notes that the author knows the cluster's value, and wants the file's in its place. */
  overrule({ path, before }: DiffView): void {
    this.#set(path, { file: edited, text: edited, cluster: this.#ofContent(path, before) })
  }

  propose(changeId: string, writes: readonly DiffView[], settings: readonly Setting[]): void {
    const inFiles = new Map(settings.map((setting) => [setting.path, setting]))
    const values = writes.filter(({ path }) => !isLayoutPath(path))
    const pairs: Record<string, SettingPair> = {}
    for (const { path, after } of values) {
      pairs[path] = this.#pairOf(path, inFiles.get(path), after)
      if (after?.kind === 'sealed') this.secrets.add(path)
      else this.secrets.delete(path)
    }
    const form = values.length < writes.length && { form: this.#formOf(settings) }
    const others = this.#proposals.filter((other) => other.changeId !== changeId)
    this.#proposals = [...others, { changeId, pairs, ...form }]
  }

  /** Returns the earlier order of the paths, and those that are still written as they were. */
  compareForm(
    settings: readonly Setting[],
  ): { readonly order: readonly string[]; readonly unedited: ReadonlySet<string> } | undefined {
    if (this.#form === undefined) return undefined
    const before = new Map(this.#form)
    const same = this.#formOf(settings).filter(([path, written]) => before.get(path) === written)
    return { order: [...before.keys()], unedited: new Set(same.map(([path]) => path)) }
  }

  /** Notes that the order and spelling of these settings are no edit. */
  settleForm(settings: readonly Setting[]): void {
    this.#form = this.#formOf(settings)
  }

  /** Returns the paths that this user keeps in other files under the same prefix. A copy of the same file is none. */
  async readPathsOfOthers(own: ReadonlySet<string>): Promise<ReadonlySet<string>> {
    const paths = new Set<string>()
    for (const copy of await this.#readCopies()) {
      const other = await FileBase.read(this.#state, this.#below, copy)
      const present = [
        ...other.#pairs,
        ...other.#proposals.flatMap(({ pairs }) => Object.entries(pairs)),
      ].flatMap(([path, pair]) => (isInFile(pair) ? path : []))
      if (copy !== this.#copy && !present.some((path) => own.has(path)))
        for (const path of present) paths.add(path)
    }
    return paths
  }

  async #readCopies(): Promise<readonly string[]> {
    const copies = (await this.#state.read(['copies', this.#below])) as
      | readonly string[]
      | undefined
    return copies?.filter((copy) => existsSync(copy)) ?? []
  }

  async save(): Promise<void> {
    await this.#state.write(
      ['copies', this.#below],
      [...new Set(await this.#readCopies()).add(this.#copy)],
    )
    await this.#state.write(['base', this.#below, this.#copy], {
      pairs: Object.fromEntries(this.#pairs),
      form: this.#form,
      proposals: this.#proposals,
      secrets: [...this.secrets],
    } satisfies BaseRecord)
  }

  #set(path: string, pair: SettingPair): void {
    if (pair.file === '' && pair.cluster === '') this.#pairs.delete(path)
    else this.#pairs.set(path, pair)
  }

  #pairOf(
    path: string,
    setting: Setting | undefined,
    content: EntryContent | undefined,
  ): SettingPair {
    const cluster = this.#ofContent(path, content)
    if (setting === undefined) return { file: '', text: '', cluster }
    const { value } = setting
    const { file, text } = this.#ofSetting(setting)
    const isStructured = typeof value === 'object' && Object.keys(value ?? {}).length > 0
    return { file, text, cluster, isStructured }
  }

  /** A setting is looked at first, and settled or proposed later. */
  readonly #ofSetting = caches.memoize(({ path, value, written }: Setting) => {
    const typed = canonicalText(value)
    const untyped = untypedText(written)
    const file = this.#state.fingerprint(path, typed)
    return { file, text: untyped === typed ? file : this.#state.fingerprint(path, untyped) }
  })

  #ofContent(path: string, content: EntryContent | undefined): string {
    return content ? this.#state.fingerprint(path, exactLine(content)) : ''
  }

  #formOf(settings: readonly Setting[]): Form {
    return settings.map((setting) => [setting.path, this.#ofSpelling(setting)])
  }

  readonly #ofSpelling = caches.memoize(({ path, written, spellings }: Setting) => {
    const text = JSON.stringify([written, spellings], (_, item: unknown) =>
      item instanceof Map ? { map: [...item] } : item,
    )
    return this.#state.fingerprint(path, text)
  })
}

function untypedText(written: RawValue): string {
  return JSON.stringify(written, (_, item: unknown) => {
    if (item instanceof PlainValue) return item.text
    return item instanceof Map ? { map: [...item] } : item
  })
}
