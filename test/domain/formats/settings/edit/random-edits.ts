/** Seeded edits of a tree, with values that its format can hold. */
import {
  isRawMap,
  PlainValue,
  type RawValue,
  type SettingsFormat,
} from '../../../../../src/domain/formats/index.js'

/** Returns a whole number from 0 to below `bound`. */
export type Draw = (bound: number) => number

const words = [
  ...`a|b|two words|| lead|trail |no|true|null|~|12|1.10|0x1F|a # b|#c|a: b|a,b|[x]|{y|- z|--flag=1`.split(
    '|',
  ),
  ...`it's|"q"|C:\\dir\\|$HOME|\`id\`|größe 😀|*star|&and|=|;|https://x.test/?a=1|// no|a:b|---`.split(
    '|',
  ),
]
const texts = ['one\ntwo', 'one\n\nthree', '\nlist\nof lines']
const hardTexts = [
  'end\n',
  'ends\n\n',
  ' in\n  dent\n',
  'a\n# b\n  c \n',
  'cr\r\nlf',
  `'''"""`,
  '\t',
  '\u2028',
  '\n',
]

export function editAtRandom(tree: RawValue, format: SettingsFormat, draw: Draw): RawValue {
  const isTyped = ['json', 'yaml', 'toml'].includes(format)
  const pick = <Item>(items: readonly Item[]): Item => items[draw(items.length)]!
  const strings = [
    ...words,
    ...(format === 'docker-env' ? [] : format === 'ini' ? texts : [...texts, ...hardTexts]),
  ]
  const name = (): string =>
    isTyped && draw(4) === 0
      ? pick(['a b', 'x.y', 'on', '10', '<<', '', '#', 'é', '__proto__'])
      : `new${draw(50)}`
  return edit(tree, 0)

  function create(depth: number): RawValue {
    const kind = draw(depth > 4 ? 7 : 10)
    const some = (): RawValue[] => Array.from({ length: draw(4) }, () => create(depth + 1))
    if (kind === 7 && isTyped) return some()
    if (kind > 7 && (isTyped || (format === 'ini' && depth === 1)))
      return new Map(some().map((item) => [name(), item]))
    if (kind === 0)
      return pick([0, -3, 2500, 0.25, 1e-7].map((each) => new PlainValue(String(each), each)))
    const hasNull = format === 'json' || format === 'yaml' || (format === 'ini' && depth === 2)
    return kind === 1 ? pick([true, false, hasNull ? null : true]) : pick(strings)
  }

  function edit(value: RawValue, depth: number): RawValue {
    if (typeof value === 'string' && value.length > 12 && draw(2) === 0)
      return value.replace(/[a-z]+/g, (word) => (draw(4) === 0 ? 'other' : word))
    if (!(isRawMap(value) || Array.isArray(value)) || (depth > 0 && draw(10) === 0))
      return create(depth)
    const members = [...(value as ReadonlyMap<unknown, RawValue>).entries()]
    const action = members.length === 0 ? 0 : draw(10)
    const at = draw(Math.max(1, members.length))
    if (action < 2) {
      const added =
        action === 1 && !isRawMap(value) ? edit(members[at]![1], depth + 1) : create(depth + 1)
      members.splice(draw(members.length + 1), 0, [name(), added])
    } else if (action === 2) members.splice(at, 1)
    else if (action === 3) members.splice(draw(members.length), 0, members.splice(at, 1)[0]!)
    else members[at] = [members[at]![0], edit(members[at]![1], depth + 1)]
    return isRawMap(value)
      ? new Map(members as [string, RawValue][])
      : members.map(([, item]) => item)
  }
}
