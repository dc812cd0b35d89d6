/** Puts the environments of one service into one row, and names it. */
import { eachInSteps, groupInSteps } from '../../../base/lists-in-steps.js'
import type { Steps } from '../../../base/steps.js'
import type { Environments } from '../../environments/index.js'
import type { FleetMember } from './members.js'

export interface FleetRow {
  readonly name: string
  /** Sources first. */
  readonly members: readonly FleetMember[]
}

/** Services that share a folder, such as `web` and `worker`, are told apart by their names. */
const distinctions: readonly ((member: FleetMember) => unknown)[] = [
  stemOf,
  ({ name }) => name,
  (member) => member,
]

export function* rowsOf(
  all: readonly FleetMember[],
  environments: Environments,
): Steps<readonly FleetRow[]> {
  const byFolder = yield* groupInSteps(all, (one) => one.rest || ` ${stemOf(one)}`)
  const records = new Set(all.map(({ record }) => record?.name))
  const rows = new Map<string, FleetRow>()
  for (const sharing of byFolder.values()) {
    yield* eachInSteps(yield* split(sharing), (found) => {
      const members = found.toSorted((a, b) => environments.compare(a.environment, b.environment))
      const isFree = (name: string): boolean =>
        !rows.has(name) && (!records.has(name) || members.some((one) => one.record?.name === name))
      const names = possibleNames(members)
      const name = names.find(isFree) ?? `${names.at(-1) ?? ''}~${rows.size}`
      rows.set(name, { name, members })
    })
    yield 0
  }
  return [...rows.values()]
}

/** Splits the members until no row has two in one environment. */
function* split(
  members: readonly FleetMember[],
  depth = 0,
): Steps<readonly (readonly FleetMember[])[]> {
  const keyOf = distinctions[depth]
  const environments = new Set(members.map(({ environment }) => environment))
  if (keyOf === undefined || environments.size === members.length) return [members]
  const rows: (readonly FleetMember[])[] = []
  for (const part of (yield* groupInSteps(members, keyOf)).values()) {
    for (const row of yield* split(part, depth + 1)) rows.push(row)
    yield 0
  }
  return rows
}

/** Returns its name without the environment, such as `shop` for `shop-staging`. */
function stemOf({ name, environment, rest }: FleetMember): string {
  if (name === undefined) return rest
  return `-${name}-`.replace(`-${environment}-`, '-').slice(1, -1) || name
}

/** The best comes first. */
function possibleNames(members: readonly FleetMember[]): readonly string[] {
  const named = members.findLast(({ record }) => record) ?? members.at(-1)
  if (named === undefined) return []
  const { record, name = '', rest, folder } = named
  const names = [stemOf(named), record?.name ?? '', rest, name + folder]
  // An agent that applies releases is often named after its Kubernetes cluster, and not after what it applies.
  return (record || folder.endsWith('/') ? names : [rest, ...names]).filter((one) => one !== '')
}
