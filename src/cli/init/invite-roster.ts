/** Who has answered a founding invitation, compared with who is expected. */
import { isId } from '../../core/approval/index.js'
import { messageOf } from '../../base/errors.js'
import { usage } from '../../base/failures.js'
import { splitList } from '../../base/typed-text.js'
import { counted } from '../../base/wording.js'
import {
  accountsOf,
  foundingLimits,
  reporterId,
  type Arrival,
} from '../../tasks/provisioning/index.js'
import { founderOf, type MemberSettings } from './settings.js'

type Kind = Arrival['kind']

/** A number in all, or names. A name may come with the only short code that is accepted for it. */
type Expectation = number | ReadonlyMap<string, string | undefined>
export type Expected = Readonly<Partial<Record<Kind, Expectation>>>

const plural = { person: 'people', node: 'nodes' } as const

export function parseExpectation(text: string): Expectation {
  if (/^[1-9]\d?$/.test(text) && Number(text) <= foundingLimits.arrivalsMax) return Number(text)
  const entries = splitList(text).map((word) => {
    const [id = '', code] = word.split('=', 2)
    return [id, code === undefined ? undefined : codeIn(code)] as const
  })
  const names = new Map(entries.map(([id, code]) => [id, code ?? undefined]))
  const isValid = entries.every(([id, code]) => isId(id) && !/^\d+$/.test(id) && code !== null)
  if (isValid && names.size > 0 && names.size === entries.length) return names
  throw usage(
    `"${text}" does not say who is expected.`,
    `Write a number from 1 to ${foundingLimits.arrivalsMax}, or different names with commas: bob,carol. To accept only one key: bob=FINGERPRINT.`,
  )
}

/** Returns the short code as it is shown, or null if the text is not one. */
export function codeIn(text: string): string | null {
  const plain = text.toUpperCase().replace(/[-\s]/g, '')
  return /^[0-9A-Z]{16}$/.test(plain) ? plain.replace(/.{4}(?!$)/g, '$&-') : null
}

export class Roster {
  readonly #given: MemberSettings
  readonly #expected: Expected
  readonly #removed: Set<string>
  #arrivals: Arrival[] = []

  /** `given` are the founder, and the people and nodes that options name. */
  constructor(given: MemberSettings, expected: Expected, removed: readonly string[]) {
    this.#given = given
    this.#expected = expected
    this.#removed = new Set(removed)
  }

  get arrivals(): readonly Arrival[] {
    return this.#arrivals
  }

  get removed(): readonly string[] {
    return [...this.#removed]
  }

  /** A second key for a name is listed too: the first to arrive is not always the right one. */
  admit(arrival: Arrival): 'new' | 'known' | { readonly reason: string } {
    const reason = this.#refusalOf(arrival)
    if (reason !== null) return { reason }
    const same = this.#arrivals.find(({ code }) => code === arrival.code)
    if (same !== undefined) {
      if (same.id !== arrival.id) return { reason: `This key has joined as ${same.id}.` }
      const accounts = accountsOf(same).join(', ')
      if (accounts === accountsOf(arrival).join(', ')) return 'known'
      return {
        reason: `This key has joined with other accounts: ${accounts || 'none'}. Ask the founder to remove ${same.code} from the list, and to allow it again.`,
      }
    }
    if (this.#arrivals.length >= foundingLimits.arrivalsMax) {
      return { reason: `There are ${foundingLimits.arrivalsMax} requests already.` }
    }
    this.#arrivals.push(arrival)
    return 'new'
  }

  /** Refuses a short code from now on, or allows a refused one again. Returns null for an unknown code. */
  toggle(code: string): 'removed' | 'allowed' | null {
    if (this.#removed.delete(code)) return 'allowed'
    if (!this.#arrivals.some((each) => each.code === code)) return null
    this.#removed.add(code)
    this.#arrivals = this.#arrivals.filter((each) => each.code !== code)
    return 'removed'
  }

  members(): MemberSettings {
    const arrivals = this.#arrivals.toSorted((a, b) => a.id.localeCompare(b.id, 'en'))
    const people = arrivals.flatMap((one) =>
      one.kind === 'person' ? [founderOf(one.request)] : [],
    )
    const nodes = arrivals.flatMap((one) =>
      one.kind === 'node' ? [{ ...one.request.place, request: one.request }] : [],
    )
    return {
      founders: [...this.#given.founders, ...people],
      places: [...this.#given.places, ...nodes],
    }
  }

  /** Describes what only a person can settle: two keys for one name, or more arrivals than expected. */
  conflict(): string | null {
    for (const { kind, id } of this.#arrivals) {
      const rivals = this.#arrivals.filter((each) => each.kind === kind && each.id === id)
      if (rivals.length > 1)
        return `Several keys claim to be ${id}: ${rivals.map(({ code }) => code).join(', ')}.`
    }
    for (const kind of ['person', 'node'] as const) {
      const wanted = this.#expected[kind]
      const ids = this.#idsOf(kind)
      if (typeof wanted === 'number' && ids.length > wanted) {
        return `More than ${wanted} ${plural[kind]} have joined: ${ids.join(', ')}.`
      }
    }
    return null
  }

  missing(): string[] {
    return (['person', 'node'] as const).flatMap((kind) => {
      const wanted = this.#expected[kind] ?? 1
      const ids = this.#idsOf(kind)
      if (typeof wanted !== 'number') return [...wanted.keys()].filter((id) => !ids.includes(id))
      const more = wanted - ids.length
      return more > 0 ? [counted(more, kind, plural[kind])] : []
    })
  }

  #idsOf(kind: Kind): string[] {
    const arrived = this.#arrivals.filter((each) => each.kind === kind)
    return [...this.#givenOf(kind), ...arrived].map(({ id }) => id)
  }

  #givenOf(kind: Kind): readonly { readonly id: string }[] {
    return kind === 'person' ? this.#given.founders : this.#given.places
  }

  #refusalOf(arrival: Arrival): string | null {
    const { kind, id, code } = arrival
    if (this.#removed.has(code)) return `The fingerprint ${code} was removed from the list.`
    if (this.#givenOf(kind).some((each) => each.id === id)) return `The name ${id} is taken.`
    const wanted = this.#expected[kind]
    if (typeof wanted === 'object') {
      if (!wanted.has(id)) return `${id} is not expected.`
      if ((wanted.get(id) ?? code) !== code) return `${id} is expected with another fingerprint.`
    }
    if (arrival.kind === 'node') return null
    const twin = this.#given.founders.find(({ keyCode }) => keyCode === code)
    if (twin !== undefined) return `This is the key of ${twin.id}.`
    if (id === reporterId) return `${id} is reserved for a service.`
    try {
      founderOf(arrival.request)
      return null
    } catch (thrown) {
      return messageOf(thrown)
    }
  }
}
