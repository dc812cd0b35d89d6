/** The documents under /sys/ at one moment: who is who, and which rules and freezes hold. */
import type { ExceptionName, Excuses } from './exceptions.js'
import { isChangePath, isSystem, matches } from './terms.js'
import type { Contents, Lines, Login, Rule, RuleKind, Standing } from './terms.js'

/** Stands for a member whom no list names. */
export const anyMember = '*'

interface Documents {
  people: {
    id: string
    kind: string
    status: string
    sponsor?: string
    scope?: string[]
    accounts?: string[]
    node?: string
  }
  keys: {
    keyId: string
    person: string
    status: string
    uses: string[]
    authenticator?: { deviceBound: string }
  }
  groups: { members: string[] }
  policies: { rules: Rule[] }
  freezes: { paths: string[]; from: number; until: number; stops?: RuleKind[] }
  readers: { paths: string[]; people: string[]; groups: string[]; members?: true; login?: Login }
  services: { name: string; reads: string[]; oneWay?: string[]; recipient?: string }
  schemas: { paths: string[]; schema: { type: string[] } }
  standing: Standing
  nodes: { role: string }
  cluster: unknown
}

/** The same name of a group means other people at another issuer, for another client, or in another claim. */
const groupsOf = ({ issuer, clientId, groupsClaim = 'groups', groups }: Login): readonly string[] =>
  groups.map((group) => JSON.stringify([issuer, clientId, groupsClaim, group]))

const sharesGroup = (one?: Login, other?: Login): boolean =>
  one !== undefined &&
  other !== undefined &&
  groupsOf(one).some((group) => groupsOf(other).includes(group))

export class Government {
  readonly documents: Contents
  readonly #excuses: Excuses
  readonly #rules: Partial<Record<RuleKind, readonly Rule[]>> = {}
  readonly #paths = new Map<unknown, string>()
  readonly #folders = new Map<string, readonly unknown[]>()

  constructor(documents: Contents, excuses: Excuses) {
    this.documents = documents
    this.#excuses = excuses
  }

  with(written: Contents): Government {
    return new Government({ ...this.documents, ...written }, this.#excuses)
  }

  /** Reports whether the manual grants the exception at this level. Ask last, when a promise would otherwise be broken. */
  excuses(name: ExceptionName): boolean {
    return this.#excuses.grant(name, this.level)
  }

  /** A higher level does not check again what was activated at a lower one. */
  keepsTermsOf(earlier: Government): boolean {
    return earlier.level < this.level && this.excuses('an active change keeps its terms')
  }

  one<Folder extends keyof Documents>(folder: Folder, name: string): Documents[Folder] | undefined {
    const content = this.documents[`/sys/${folder}/${name}`]
    return content && 'value' in content ? (content.value as Documents[Folder]) : undefined
  }

  all<Folder extends keyof Documents>(folder: Folder): readonly Documents[Folder][] {
    if (!this.#folders.has(folder)) {
      const start = `/sys/${folder}/`
      const paths = Object.keys(this.documents).filter((path) => path.startsWith(start))
      for (const path of paths) this.#paths.set(this.one(folder, path.slice(start.length)), path)
      this.#folders.set(
        folder,
        paths.flatMap((path) => this.one(folder, path.slice(start.length)) ?? []),
      )
    }
    return this.#folders.get(folder) as Documents[Folder][]
  }

  get level(): number {
    return Number(this.one('cluster', 'featureLevel'))
  }

  rules(kind: RuleKind): readonly Rule[] {
    return (this.#rules[kind] ??= this.everyRule.filter((one) => (one.kind ?? 'ordinary') === kind))
  }

  get everyRule(): readonly Rule[] {
    return this.all('policies').flatMap(({ rules }) => rules)
  }

  isHuman(person: string): boolean {
    return this.one('people', person)?.kind === 'human'
  }

  isActive({ by, keyId }: { readonly by: string; readonly keyId: string }): boolean {
    return (
      this.one('people', by)?.status === 'active' && this.one('keys', keyId)?.status === 'active'
    )
  }

  isIn(person: string, groups: readonly string[]): boolean {
    return groups.some((group) => this.one('groups', group)?.members.includes(person))
  }

  /** Tries every way to take each required approval from another person. */
  fillsAll(lines: Lines, people: readonly string[]): boolean {
    const fills = (
      [requiredApproval, ...rest]: readonly string[],
      free: readonly string[],
    ): boolean =>
      requiredApproval === undefined ||
      free.some(
        (person) =>
          this.isIn(person, [requiredApproval]) &&
          fills(
            rest,
            free.filter((other) => other !== person),
          ),
      )
    return fills(
      lines.flatMap(({ count, group }) => Array<string>(count).fill(group)),
      people,
    )
  }

  fillsOne(lines: Lines | undefined, people: readonly string[]): boolean {
    return (lines ?? []).some((line) => this.fillsAll([line], people))
  }

  isInScope(person: string, paths: readonly string[]): boolean {
    const { kind, scope = [] } = this.one('people', person) ?? {}
    return kind !== 'agent' || paths.every((path) => matches(scope, path))
  }

  isOneWay(path: string): boolean {
    return this.all('services').some(({ oneWay = [] }) => matches(oneWay, path))
  }

  /** The paths that stand for the redacted changes. */
  get redactedPaths(): readonly string[] {
    return this.all('readers').flatMap(({ paths }) => paths.filter(isChangePath))
  }

  /** Somebody for each set of the groups that the lists name, at each provider that they name. */
  get logins(): readonly Login[] {
    const named = this.all('readers').flatMap(({ login }) => login ?? [])
    let sets: readonly (readonly string[])[] = [[]]
    for (const group of new Set(named.flatMap(({ groups }) => groups)))
      sets = [...sets, ...sets.map((set) => [...set, group])]
    return named.flatMap((provider) => sets.slice(1).map((groups) => ({ ...provider, groups })))
  }

  /** Null is a caller without a key. */
  mayRead(person: string | null, path: string, login?: Login): boolean {
    return this.listsAgainst(person, path, login).length === 0
  }

  /** Returns the lists of readers that cover the path and name neither the person nor a group of the login. A service has its scope instead of groups. */
  listsAgainst(person: string | null, path: string, login?: Login): readonly string[] {
    const { id = '', kind, scope, status } = this.one('people', person ?? '') ?? {}
    const own = kind === 'service' ? scope : undefined
    const admits = ({ people, groups, members }: Documents['readers']): boolean =>
      person === anyMember
        ? members === true
        : status === 'active' &&
          (people.includes(id) || (own ? matches(own, path) : (members ?? this.isIn(id, groups))))
    return this.all('readers')
      .filter(({ paths }) => (isSystem(path) ? paths.includes(path) : matches(paths, path)))
      .filter((list) => !admits(list) && !sharesGroup(list.login, login))
      .map((list) => this.#paths.get(list) ?? '')
  }
}
