/** Rewrites the places and names of a service wherever documents under /sys/ hold them. */
import { isDeepStrictEqual } from 'node:util'
import {
  pathOf,
  type Glob,
  type GovernedDocument,
  type Id,
  type Rule,
  type Service,
  type StandingApproval,
} from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import type { ProposedOp } from '../../client/api/index.js'
import { compareCodeUnits } from '../../core/signing/index.js'
import { putDocument } from '../../client/changes/governed-documents.js'

/** Each function returns what takes the place of its argument, which may be nothing. A path is a glob too. */
export interface NameSubstitution {
  readonly glob: (glob: Glob) => readonly Glob[]
  readonly id: (id: Id) => readonly Id[]
}

/** Returns the writes for the documents that change. One that is left without a purpose is deleted. */
export function substituteAll(
  documents: readonly GovernedDocument[],
  by: NameSubstitution,
): readonly ProposedOp[] {
  return documents.flatMap((document): readonly ProposedOp[] => {
    const after = substitute(document, by)
    if (after === undefined || isDeepStrictEqual(after, document.value)) return []
    const path = pathOf(document)
    return [after === 'deleted' ? { action: 'delete', path } : putDocument(path, after)]
  })
}

function substitute(
  { kind, value }: GovernedDocument,
  by: NameSubstitution,
): object | 'deleted' | undefined {
  if (value === 'deleted') return undefined
  if (kind === 'group') return { ...value, members: inList(value.members, by.id) }
  if (kind === 'service') return inService(value, by)
  if (kind === 'standing') return inStanding(value, by) ?? 'deleted'
  if (kind === 'person' && value.kind === 'agent' && value.status !== 'removed') {
    const { scope, ...person } = value
    return { ...person, ...definedFields({ scope: inOptional(scope, by.glob) }) }
  }
  if (kind === 'policy') {
    const rules = value.rules.flatMap((rule) => inRule(rule, by) ?? [])
    return rules.length === 0 ? 'deleted' : { ...value, rules }
  }
  if (kind === 'signal') {
    // A source must keep a poster, and a removed one can post nothing.
    const sources = value.sources.map((one) =>
      one.posters ? { ...one, posters: inList(one.posters, (id) => [id, ...by.id(id)]) } : one,
    )
    return { ...value, sources }
  }
  if (kind === 'schema') {
    const paths = inList(value.paths, by.glob)
    return paths.length === 0 ? 'deleted' : { ...value, paths }
  }
  // A restriction also hides the history of its paths, and a freeze ends by itself. So neither loses a path.
  const widened = (glob: Glob): readonly Glob[] => [glob, ...by.glob(glob)]
  if (kind === 'freeze') return { ...value, paths: inList(value.paths, widened) }
  if (kind !== 'readers') return undefined
  const people = inList(value.people, by.id)
  const namesNobody = people.length + value.groups.length === 0
  return { ...value, paths: inList(value.paths, widened), ...(!namesNobody && { people }) }
}

/** Some lists must be sorted, and the order means nothing in the others. */
export function inList(list: readonly string[], by: NameSubstitution['id']): readonly string[] {
  const after = [...new Set(list.flatMap((one) => by(one)))]
  const isSame = after.length === list.length && after.every((one) => list.includes(one))
  return isSame ? list : after.sort(compareCodeUnits)
}

const unlessEmpty = <Item>(list: readonly Item[] | undefined): readonly Item[] | undefined =>
  list?.length === 0 ? undefined : list

function inOptional(
  list: readonly string[] | undefined,
  by: NameSubstitution['id'],
): readonly string[] | undefined {
  return list === undefined || list.length === 0 ? list : unlessEmpty(inList(list, by))
}

/** Returns undefined if the rule is left without paths. */
function inRule(
  { paths, checks, notSecret, promote, ...rule }: Rule,
  by: NameSubstitution,
): Rule | undefined {
  const left = inList(paths, by.glob)
  if (left.length === 0) return undefined
  const signed = checks?.map((check) => ({ ...check, by: inList(check.by, by.id) }))
  return {
    ...rule,
    paths: left,
    ...definedFields({
      checks: unlessEmpty(signed?.filter((check) => check.by.length > 0)),
      notSecret: inOptional(notSecret, by.glob),
      promote: promote && {
        from: promote.from,
        to: promote.to,
        stood: promote.stood,
        ...definedFields({ except: inOptional(promote.except, by.glob) }),
      },
    }),
  }
}

export function inService(
  { reads, oneWay, calls, ...service }: Service,
  by: NameSubstitution,
): Service {
  // A figure of the load model can be the path of a setting.
  const inAmounts = <Fields extends object>(fields: Fields): Fields => {
    const entries = Object.entries(fields).map(([name, value]: [string, unknown]) =>
      typeof value === 'string' && value.startsWith('/')
        ? [name, by.glob(value)[0] ?? value]
        : [name, value],
    )
    return Object.fromEntries(entries) as Fields
  }
  return {
    ...inAmounts(service),
    // These keep their order, because the first of the default prefixes is the service's own.
    reads: inList(reads, by.glob) === reads ? reads : [...new Set(reads.flatMap(by.glob))],
    calls: calls.flatMap((call) =>
      by
        .id(call.service)
        .slice(0, 1)
        .map((id) => ({ ...inAmounts(call), service: id })),
    ),
    ...definedFields({
      oneWay: inOptional(oneWay, by.glob),
      capacity: service.capacity && inAmounts(service.capacity),
    }),
  }
}

/** The values of one choice were approved only together, so a choice that loses a path is dropped whole. */
function inStanding(
  { choices, forms, ...terms }: StandingApproval,
  by: NameSubstitution,
): StandingApproval | undefined {
  const inAll = <Item extends { readonly path: string }>(all: readonly (readonly Item[])[]) => {
    const kept = all.filter((items) => items.every(({ path }) => by.glob(path).includes(path)))
    const moved = all
      .map((items) => items.map((item) => ({ ...item, path: by.glob(item.path)[0] ?? '' })))
      .map((items) => items.sort((a, b) => compareCodeUnits(a.path, b.path)))
      .filter(
        (items) => items[0]?.path !== '' && !kept.some((one) => isDeepStrictEqual(one, items)),
      )
    return unlessEmpty([...kept, ...moved])
  }
  const left = definedFields({
    choices: choices && inAll(choices),
    forms: forms && inAll(forms.map((form) => [form]))?.flat(),
  })
  return Object.keys(left).length === 0 ? undefined : { ...terms, ...left }
}
