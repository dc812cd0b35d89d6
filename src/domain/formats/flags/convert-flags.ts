/** Turns a file of Unleash or flagd into flags. One that would get another meaning is left out. */
import { groupedBy } from '../../../base/grouped-by.js'
import { isObject, membersOf } from '../../../base/unknown-json.js'
import { firstFew } from '../../../base/wording.js'
import { compareCodeUnits, type Json } from '../../../core/signing/index.js'
import { readTargeted, shortfallsOf } from '../../flags/index.js'
import { isRawMap, PlainValue, type RawMap, type RawValue } from '../settings/raw-value.js'
import { Inexpressible } from './audience.js'
import { buildFlag, divides, reachedAmong, type Branch } from './build-flag.js'
import { readFlagd } from './flagd.js'
import { exactJsonOf, isExact, type ForeignFile, type ForeignFlag } from './foreign-file.js'
import { readUnleash } from './unleash.js'

export interface ConvertedFlags {
  readonly product: ForeignFile['product']
  /** By name. All names in it are sorted, so that it needs no layout, and a new export differs only where flags do. */
  readonly flags: RawMap
  readonly leftOut: readonly string[]
  /** Sentences about what is left out or differs. They quote the file, and are not escaped. */
  readonly notes: readonly string[]
}

interface Outcome {
  readonly name: string
  /** Undefined if the flag is left out. */
  readonly value: Json | undefined
  readonly branches: readonly Branch[]
  /** Why its rules are left out. */
  readonly why?: string
}

/** Returns undefined for any other document. Throws INPUT_INVALID if it is not clear which environment is meant. */
export function convertFlags(document: RawValue, environment?: string): ConvertedFlags | undefined {
  if (!isRawMap(document) || !(document.has('flags') || document.has('features'))) return undefined
  const json = membersOf(exactJsonOf(document))
  const file = readFlagd(json) ?? readUnleash(json, environment)
  if (file === undefined) return undefined
  const outcomes = convertAll(file).toSorted((a, b) => compareCodeUnits(a.name, b.name))
  const flags = outcomes.flatMap(({ name, value }) =>
    value === undefined
      ? []
      : [[name, rawOf(value, memberOf(document.get('flags'), name))] as const],
  )
  return {
    product: file.product,
    flags: new Map(flags),
    leftOut: outcomes.flatMap(({ name, value }) => (value === undefined ? name : [])),
    notes: [...differencesOf(file, outcomes), ...file.notes, ...outcomes.flatMap(lossOf)],
  }
}

function convertAll({ flags, product }: ForeignFile): readonly Outcome[] {
  const named = [...groupedBy(flags, ({ name }) => name).values()]
  const first = named.flatMap(([flag, twin]) => {
    if (flag === undefined) return []
    const isUnique = twin === undefined && flag.name !== ''
    const outcome = isUnique
      ? convert(flag, product)
      : lost({ ...flag, valueWhileOff: undefined }, 'has no name of its own')
    return { flag, outcome }
  })
  const seeds = first.flatMap(({ flag, outcome }) =>
    outcome.branches
      .filter(divides)
      .flatMap(({ seed }) => (seed === undefined ? [] : { seed, flag })),
  )
  const partners = new Map<ForeignFlag, ForeignFlag>()
  for (const sharing of groupedBy(seeds, ({ seed }) => seed).values()) {
    for (const { flag } of sharing) {
      const other = sharing.find((one) => one.flag !== flag)
      if (other !== undefined) partners.set(flag, other.flag)
    }
  }
  return first.map(({ flag, outcome }) => {
    const partner = partners.get(flag)
    return partner === undefined
      ? outcome
      : lost(flag, `picks the same users as ${partner.name}, and here each flag picks its own`)
  })
}

const lost = ({ name, valueWhileOff }: ForeignFlag, why: string): Outcome => ({
  name,
  value: valueWhileOff,
  branches: [],
  why,
})

function convert(flag: ForeignFlag, product: ForeignFile['product']): Outcome {
  try {
    const draft = flag.draft()
    const value = buildFlag(draft)
    if (!isExact(value)) return lost(flag, 'has a number that would lose digits')
    const read = readTargeted(value)
    if (typeof read === 'string')
      return lost(flag, `would be malformed: ${read.replace(/\.$/, '')}`)
    if (shortfallsOf(read.rules)?.length !== 0)
      return lost(flag, 'has percentages that may add up to more than 100 for one user')
    const isConstant = read.rules.every(
      (rule) => rule.match.length === 0 && rule.percent === undefined,
    )
    const isSwitch = product === 'Unleash' && isConstant && read.otherwise === 'off'
    return {
      name: flag.name,
      value: isSwitch ? read.rules[0]?.variant === 'on' : value,
      branches: reachedAmong(draft.branches),
    }
  } catch (thrown) {
    if (thrown instanceof Inexpressible) return lost(flag, thrown.message)
    throw thrown
  }
}

function lossOf({ name, value, why }: Outcome): readonly string[] {
  if (why === undefined) return []
  return value === undefined
    ? [`left out: the flag ${name} ${why}.`]
    : [`left out: the rules of the flag ${name}, which is off. It ${why}.`]
}

const namedMax = 20

function differencesOf({ product }: ForeignFile, outcomes: readonly Outcome[]): readonly string[] {
  const listed = (names: readonly string[], sentence: (list: string) => string): string[] =>
    names.length === 0 ? [] : [sentence(firstFew(names, namedMax))]
  const where = (holds: (one: Outcome) => boolean): readonly string[] =>
    outcomes.filter(holds).map(({ name }) => name)
  const hasPayloads = ({ value }: Outcome): boolean =>
    product === 'Unleash' && isObject(value) && value['otherwise'] !== 'off'
  const conditions = outcomes.flatMap(({ branches }) =>
    branches.flatMap((one) => one.audience.flat()),
  )
  return [
    ...listed(
      where(({ branches }) => branches.some(divides)),
      (list) =>
        `Percentages will pick other users than ${product} did, and need a targetingKey: ${list}.`,
    ),
    ...listed(
      where(hasPayloads),
      (list) =>
        `These give the payload of their variant, or else its name, and no longer true or false: ${list}.`,
    ),
    ...listed(
      [...new Set(conditions.map(({ attribute }) => attribute))].sort(compareCodeUnits),
      (list) => `Programs must send these attributes: ${list}.`,
    ),
  ]
}

const memberOf = (written: RawValue | undefined, name: string): RawValue | undefined =>
  written !== undefined && isRawMap(written) ? written.get(name) : undefined

/** `source` is what the file has at the same place. It tells 1.0 from 1. */
function rawOf(value: Json, source?: RawValue): RawValue {
  if (typeof value === 'number') {
    const isFloat =
      source instanceof PlainValue && source.inFormat === value && source.text === `${value}.0`
    return new PlainValue(isFloat ? source.text : String(value), value)
  }
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return (value as readonly Json[]).map((item) => rawOf(item))
  const members = Object.entries<Json>(value).sort(([a], [b]) => compareCodeUnits(a, b))
  return new Map(members.map(([name, item]) => [name, rawOf(item, memberOf(source, name))]))
}
