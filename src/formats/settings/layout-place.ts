/** Follows a layout down a tree, and says what it has for each place. */
import { emptyLayout, placeIn, type Layout } from '../../approval/index.js'
import { Plain } from './raw-value.js'
import type { Spelling } from './spelling.js'

/** What YAML 1.1, YAML 1.2, TOML or JSON reads as a boolean, a number or a time. None of it can end a scalar early. */
const otherTypes = [
  /^(y|n|yes|no|on|off|true|false)$/i,
  /^[-+]?(\d[\d_]*(\.[\d_]*)?|\.\d[\d_]*)(e[-+]?\d[\d_]*)?$/i,
  /^[-+]?(0[xob][\da-f_]+|\.?(inf|nan))$/i,
  /^[-+]?\d[\d_]*(:[0-5]?\d)+(\.[\d_]*)?$/,
  /^\d{4}-\d\d?-\d\d?([T ]\d\d?:\d\d(:\d\d(\.\d*)?)?( ?(Z|[-+]\d\d?(:\d\d)?))?)?$/i,
]

const isOtherType = (text: string): boolean => otherTypes.some((pattern) => pattern.test(text))

/**
 * Only such a string can be marked as bare. A mark on any other string does nothing. A bare `true` or `false` is stored
 * as a boolean, so that string was approved as a string on purpose.
 */
export const looksLikeOtherType = (text: string): boolean =>
  text !== 'true' && text !== 'false' && isOtherType(text)

/** Only such a name can be marked as bare. */
export const isAmbiguousName = (name: string): boolean =>
  isOtherType(name) || /^(~|null)$/i.test(name)

/** Only such a number can be marked as a float: any other shows that it is one. */
export const looksWhole = (value: number): boolean => /^-?\d+$/.test(String(value))

const noNames: readonly string[] = []

export class LayoutPlace {
  readonly #layout: Layout
  readonly exact: string
  /** The place with `*` for each index. */
  readonly general: string

  constructor(layout: Layout = emptyLayout, exact = '', general = '') {
    this.#layout = layout
    this.exact = exact
    this.general = general
  }

  get order(): readonly string[] {
    const { order } = this.#layout
    return order.get(this.exact) ?? order.get(this.general) ?? noNames
  }

  member(name: string): LayoutPlace {
    return new LayoutPlace(this.#layout, placeIn(this.exact, name), placeIn(this.general, name))
  }

  item(index: number): LayoutPlace {
    return new LayoutPlace(this.#layout, `${this.exact}/${index}`, `${this.general}/*`)
  }

  text(value: string): Plain | string {
    return this.#isIn(this.#layout.bare) && looksLikeOtherType(value)
      ? new Plain(value, value)
      : value
  }

  number(value: number): Plain {
    const isFloat = this.#isIn(this.#layout.float) && looksWhole(value)
    return new Plain(isFloat ? `${value}.0` : String(value), value)
  }

  /** The spelling of the member at this place, whose name is `name`. */
  spelling(name: string): Spelling | undefined {
    const { bareNames, quotes } = this.#layout
    const quote = quotes.get(this.exact)
    const isBareName = this.#isIn(bareNames) && isAmbiguousName(name)
    if (!isBareName && quote === undefined) return undefined
    return { ...(isBareName && { isBareName }), ...(quote !== undefined && { quote }) }
  }

  #isIn(places: ReadonlySet<string>): boolean {
    return places.has(this.exact) || places.has(this.general)
  }
}
