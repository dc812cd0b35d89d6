/**
 * Plans the documents of a rename. The new name is added beside the old one, which is then retired, so that running units
 * keep their keys and settings until they are replaced. No document is written twice, since the second write would be stale.
 */
import { isDeepStrictEqual } from 'node:util'
import {
  isRestrictedBy,
  isStandingPath,
  pathOf,
  ruleMatches,
  standingPrefix,
  trialName,
  type Path,
  type PersonKey,
  type Rule,
  type Id,
} from '../../../approval/index.js'
import { badInput } from '../../../base/failures.js'
import type { ProposedOp } from '../../../client/index.js'
import { servicePath } from '../../../client/invitations/index.js'
import { putDocument } from '../../governed-documents.js'
import { putKey, putPerson } from '../../people/propose-identity.js'
import {
  inList,
  inRule,
  inService,
  substituteAll,
  valuesOf,
  type Substitution,
} from './documents.js'
import type { Holdings } from './holdings.js'
import type { NewNames } from './new-names.js'
import { documentParts, partOfOps, type Part } from './parts.js'
import { leavingOut, otherDocuments, retiringParts } from './retirement.js'

export interface NewKeys {
  readonly keys: readonly PersonKey[]
  readonly recipient: string
}

const rulesOf = ({ documents }: Holdings): readonly Rule[] =>
  valuesOf(documents, 'policy').flatMap(({ rules }) => rules)

/** The rules for the old folder stay as they are until it is gone, so the new folder gets copies in a policy of its own. */
function copyRules(
  holdings: Holdings,
  names: NewNames,
  by: Substitution,
): ReadonlyMap<Id, readonly Rule[]> {
  const policies = [...holdings.governed.policies()]
  const copies = new Map<Id, readonly Rule[]>()
  const isThere = (copy: Rule): boolean =>
    rulesOf(holdings).some(
      ({ id, paths }) => id === copy.id && isDeepStrictEqual(paths, copy.paths),
    )
  for (const { name, document } of policies) {
    const rules = document.rules.flatMap((rule) => {
      const paths = rule.paths
        .map((glob) => names.inGlob(glob))
        .filter((glob) => !rule.paths.includes(glob))
      const copy =
        inRule({ ...rule, id: names.inName(rule.id), paths }, by) ??
        keepTrial(rule, holdings, names, by)
      return copy === undefined || isThere(copy) ? [] : copy
    })
    if (rules.length === 0) continue
    const free = [names.inName(name), `${name}-${names.to}`].find(
      (one) => !copies.has(one) && policies.every((each) => each.name !== one),
    )
    if (free === undefined)
      throw badInput(
        `The policy ${name}-${names.to} exists already.`,
        'Delete it, or choose another name.',
      )
    copies.set(free, rules)
  }
  return copies
}

/** A rule for many services gets the new name only in the last part, but the new units need their trial from the start. */
function keepTrial(
  rule: Rule,
  { runningUnits }: Holdings,
  names: NewNames,
  by: Substitution,
): Rule | undefined {
  const trying = (rule.checks ?? [])
    .flatMap((check) => (check.name === trialName ? check.by : []))
    .flatMap((id) => by.id(id).filter((one) => one !== id))
  const paths = [...names.folders.values()]
    .filter((folder) => ruleMatches(rule, `${folder}SETTING`))
    .map((folder) => `${folder}**`)
  if (runningUnits === 0 || trying.length === 0 || paths.length === 0) return undefined
  return { id: `${rule.id}-trial`, paths, checks: [{ name: trialName, by: trying.sort() }] }
}

const putPolicies = (copies: ReadonlyMap<Id, readonly Rule[]>): readonly ProposedOp[] =>
  [...copies].map(([name, rules]) =>
    putDocument(pathOf({ kind: 'policy', name }), { format: 1, rules }),
  )

/** Returns each path that moves, with its new place. A made-up one stands for the settings that come later. */
function movesOf(
  { entries }: Pick<Holdings, 'entries'>,
  names: NewNames,
): readonly (readonly [Path, Path])[] {
  const paths = [
    ...entries.map(({ path }) => path),
    ...[...names.folders.keys()].map((folder) => `${folder}SETTING`),
  ]
  return paths
    .map((path) => [path, names.inGlob(path)] as const)
    .filter(([from, to]) => from !== to)
}

/** A glob such as `/prod/sh*` has no counterpart that could be derived. */
export function refuseLostProtection(
  holdings: Pick<Holdings, 'entries' | 'documents'>,
  names: NewNames,
): void {
  const moves = movesOf(holdings, names)
  for (const { kind, name, value } of holdings.documents) {
    if (value === 'deleted' || (kind !== 'policy' && kind !== 'readers')) continue
    for (const { paths } of kind === 'policy' ? value.rules : [value]) {
      const [before, after] = [
        { id: name, paths },
        { id: name, paths: paths.flatMap(names.substitution.glob) },
      ]
      const lost = moves.find(([from, to]) => ruleMatches(before, from) && !ruleMatches(after, to))
      if (lost === undefined) continue
      throw badInput(
        `${pathOf({ kind, name })} covers ${lost[0]}, but would not cover ${lost[1]}.`,
        'Add the new folder there, and then run this again.',
      )
    }
  }
}

/**
 * Returns what must be in force before the settings can even be proposed under the new name. A proposal shows its values
 * to all who may read its paths, and a path that no rule opens takes none.
 */
export function planPreparation(holdings: Holdings, names: NewNames): readonly Part[] {
  const moves = movesOf(holdings, names)
  const by: Substitution = { ...names.substitution, id: (id) => [id] }
  const restrictions = holdings.documents.filter(
    ({ kind, value }) =>
      kind === 'readers' &&
      value !== 'deleted' &&
      moves.some(([from, to]) => isRestrictedBy([value], from) && !isRestrictedBy([value], to)),
  )
  const opening = rulesOf(holdings).filter(
    ({ kind = 'ordinary', propose }) => kind === 'ordinary' && propose,
  )
  const isOpened = moves.every(([, to]) => opening.some((rule) => ruleMatches(rule, to)))
  const ops = [
    ...substituteAll(restrictions, by),
    ...(isOpened ? [] : putPolicies(copyRules(holdings, names, by))),
  ]
  return partOfOps('protect the new folder like the old one', ops)
}

/** `keys` are by the new ids, and `copies` are the parts that write the settings. */
export function planRenaming(
  holdings: Holdings,
  names: NewNames,
  {
    keys,
    copies,
    nowMs,
  }: {
    readonly keys: ReadonlyMap<Id, NewKeys>
    readonly copies: readonly Part[]
    readonly nowMs: number
  },
): readonly Part[] {
  const by = names.substitution
  const others = otherDocuments(holdings, nowMs)
  const ofKinds = (...kinds: readonly string[]) => others.filter(({ kind }) => kinds.includes(kind))
  const old = { ...holdings, folders: [...names.folders.keys()] }
  const isBeside = holdings.runningUnits > 0
  const both: Substitution = { ...by, id: (id) => [...by.id(id), ...(isBeside ? [id] : [])] }
  const moved = substituteAll(ofKinds('person', 'schema', 'freeze', 'service', 'standing'), by)
  const early = [
    ...substituteAll(ofKinds('group', 'readers'), both),
    ...moved.map((op) => underNewName(op, holdings, names)),
    ...putPolicies(copyRules(holdings, names, by)),
  ]
  const superseded = moved
    .filter((op) => !early.includes(op))
    .map(({ path }): ProposedOp => ({ action: 'delete', path }))
  // The nodes accept copies only from the services that the first part asserts.
  const asserts = [...names.ids.keys()].map((id) => ({ path: `/sys/people/${id}` }))
  const [removal, ...rest] = retiringParts(old, [...superseded, ...withoutOldRules(old, by)])
  return [
    ...partOfOps(
      `add ${[...names.ids.values()].join(', ')}`,
      addRecords(holdings, names, keys),
    ).map((part) => ({ ...part, asserts })),
    ...copies.filter((part) => part.asserts !== undefined),
    ...documentParts(early),
    // A shared secret may go out in stages, and the new folder must not wait for its rules that long.
    ...copies.filter((part) => part.asserts === undefined),
    ...(removal ? [{ ...removal, ...(isBeside && { activate: 'manual' as const }) }] : []),
    ...rest,
  ]
}

/** A schema or a standing approval that is named after the service gets the new name too. */
function underNewName(op: ProposedOp, { documents }: Holdings, names: NewNames): ProposedOp {
  const folder = isStandingPath(op.path) ? standingPrefix : '/sys/schemas/'
  if (!op.path.startsWith(folder)) return op
  const path = folder + names.inName(op.path.slice(folder.length))
  return documents.some((one) => pathOf(one) === path) ? op : { ...op, path }
}

/** The rules that remain, such as one for all of production, get the new name in their checks and exceptions. */
function withoutOldRules(old: Holdings, by: Substitution): readonly ProposedOp[] {
  return [...old.governed.policies()].flatMap(({ name, document }): readonly ProposedOp[] => {
    const rules = document.rules.flatMap((rule) => {
      const paths = inList(rule.paths, leavingOut(old).glob)
      return paths.length === 0 ? [] : { ...inRule(rule, by), paths }
    })
    if (isDeepStrictEqual(rules, document.rules)) return []
    const path = pathOf({ kind: 'policy', name })
    return [
      rules.length === 0 ? { action: 'delete', path } : putDocument(path, { ...document, rules }),
    ]
  })
}

function addRecords(
  { governed, documents }: Holdings,
  names: NewNames,
  made: ReadonlyMap<Id, NewKeys>,
): readonly ProposedOp[] {
  const by = names.substitution
  return [...names.ids].flatMap(([from, id]) => {
    const [person, own] = [governed.person(from), made.get(id)]
    // An earlier run may have got as far as adding it.
    if (person === undefined || own === undefined || governed.person(id) !== undefined) return []
    const scope = inList(person.scope ?? [], by.glob)
    const described = valuesOf(documents, 'service').find(({ name }) => name === from)
    const service = described ? inService(described, by) : { reads: scope, calls: [] }
    return [
      putPerson({
        ...person,
        id,
        displayName: person.displayName === from ? id : person.displayName,
        scope,
      }),
      ...own.keys.map(putKey),
      putDocument(servicePath(id), { ...service, name: id, recipient: own.recipient }),
    ]
  })
}
