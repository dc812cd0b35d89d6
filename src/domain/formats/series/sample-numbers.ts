/** Parses the numbers of a column as people and programs write them: `63.5`, `1.234,5 ms`, `12 %`, `n/a`. */
import { badInput } from '../../../base/failures.js'
import type { SampleColumn } from './sample-times.js'

interface NumberParts {
  /** The digits with their sign and separators. */
  readonly digits: string
  readonly exponent: string
  readonly unit: string
}

const number =
  /^([+-]?(?:\d[\d.,]*(?:[ '][\d.,]+)*|[.,]\d+))(e[+-]?\d+)?(?: ?([%‰°A-Za-zµ€$£][^\d"]{0,20}))?$/i

function numberParts(cell: string): NumberParts | undefined {
  const [, digits, exponent = '', unit = ''] = number.exec(cell.replace(/[−–](?=\d)/, '-')) ?? []
  if (digits === undefined) return undefined
  const isNumber = plainNumber(digits, '.') !== undefined || plainNumber(digits, ',') !== undefined
  return isNumber ? { digits, exponent, unit: unit.trim() } : undefined
}

/** Recognises placeholders for a missing sample. An infinite quantile counts as missing too. */
export const isMissing = (cell: string): boolean =>
  /^(|-+|nan|null|nil|none|n\/?a|#n\/a|undefined|missing|no data|[+-]?inf(inity)?)$/i.test(cell)

export const looksLikeValue = (cell: string): boolean =>
  isMissing(cell) || numberParts(cell) !== undefined

/** Parses a column, with NaN for a missing sample. `usual` is the decimal separator that the file's format suggests. */
export function readNumbers(
  { cells, placeOf }: SampleColumn,
  usual: '.' | ',' | undefined,
): readonly number[] {
  // A fast path for the common case. It reads a large file several times faster.
  if (usual === '.' && cells.every((cell) => /^-?\d{1,99}(\.\d+)?$/.test(cell)))
    return cells.map(Number)
  const written = cells.map((cell, row) => {
    if (isMissing(cell)) return undefined
    const found = numberParts(cell)
    if (found !== undefined) return found
    throw badInput(
      `${placeOf(row)}: "${cell.slice(0, 60)}" is not a number.`,
      'Write a number, or leave the cell empty for a missing sample.',
    )
  })
  const decimal = decimalOf({ cells, placeOf }, written, usual)
  // Dashboards write a zero without a unit.
  const isBareZero = ({ digits, unit }: NumberParts): boolean =>
    unit === '' && /^[+-]?[0.,]+$/.test(digits)
  const unit = written.find((each) => each !== undefined && !isBareZero(each))?.unit ?? ''
  return written.map((each, row) => {
    if (each === undefined) return Number.NaN
    const factor = each.unit === unit || isBareZero(each) ? 1 : factorOf(each.unit, unit)
    const plain = plainNumber(each.digits, decimal)
    const cell = (cells[row] ?? '').slice(0, 60)
    if (factor !== undefined && plain !== undefined) {
      const value = Number(plain + each.exponent) * factor
      if (Number.isFinite(value)) return value
      throw badInput(`${placeOf(row)}: "${cell}" is too large.`, 'Correct it, or leave it empty.')
    }
    throw factor === undefined
      ? badInput(
          `${placeOf(row)}: "${cell}" has a different unit from the values before it ("${unit}").`,
          'Use one unit for all values.',
        )
      : badInput(`${placeOf(row)}: "${cell}" is not a number.`, 'Write it as 1234.5.')
  })
}

function plainNumber(digits: string, decimal: string): string | undefined {
  const [whole = '', fraction, ...more] = digits.split(decimal)
  if (more.length > 0 || /\D/.test(fraction ?? '')) return undefined
  const isGrouped = /[.,' ]/.test(whole)
  if (isGrouped && !/^[+-]?\d{1,3}([.,' ])\d{3}(\1\d{3})*$/.test(whole)) return undefined
  return `${whole.replace(/[.,' ]/g, '')}.${fraction ?? '0'}`
}

/** Detects the decimal separator. `1.234` alone is ambiguous, but other cells may settle it. */
function decimalOf(
  { cells, placeOf }: SampleColumn,
  written: readonly (NumberParts | undefined)[],
  usual: '.' | ',' | undefined,
): '.' | ',' {
  let open: { readonly sign: '.' | ','; readonly row: number } | undefined
  let hasPlain = false
  let endsWithZero = false
  for (const [row, each] of written.entries()) {
    if (each === undefined) continue
    const { digits } = each
    const sign = digits.includes(',') ? ',' : '.'
    const other = sign === ',' ? '.' : ','
    const last = digits.lastIndexOf(sign)
    if (last < 0) hasPlain ||= !/[' ]/.test(digits)
    else if (digits.includes(other)) return digits.lastIndexOf(other) > last ? other : sign
    else if (digits.indexOf(sign) < last) return other
    else if (/^[+-]?[1-9]\d{0,2}[.,]\d{3}$/.test(digits) && each.exponent === '') {
      open ??= { sign, row }
      endsWithZero ||= digits.endsWith('0')
    } else return sign
  }
  if (open === undefined) return usual ?? '.'
  const { sign, row } = open
  if (sign === usual) return sign
  // Fixed decimals would be in every cell, and trimmed ones never end in 0, so this is a thousands separator.
  if (hasPlain && endsWithZero) return sign === ',' ? '.' : ','
  const cell = cells[row] ?? ''
  throw badInput(
    `${placeOf(row)}: "${cell}" is ambiguous: it may be ${cell.replace(sign, '')} or ${cell.replace(sign, '.')}.`,
    'Use a decimal point and no thousands separator: 1234.0.',
  )
}

/** Families of units between which a dashboard such as Grafana switches within one column: 950 ms, 1.2 s. */
const families: readonly Readonly<Record<string, number>>[] = [
  {
    ns: 1e-9,
    µs: 1e-6,
    us: 1e-6,
    ms: 1e-3,
    s: 1,
    sec: 1,
    second: 1,
    seconds: 1,
    m: 60,
    min: 60,
    mins: 60,
    minute: 60,
    minutes: 60,
    h: 3600,
    hour: 3600,
    hours: 3600,
    d: 86400,
    day: 86400,
    days: 86400,
  },
  {
    B: 1,
    bytes: 1,
    kB: 1e3,
    KB: 1e3,
    MB: 1e6,
    GB: 1e9,
    TB: 1e12,
    KiB: 2 ** 10,
    MiB: 2 ** 20,
    GiB: 2 ** 30,
    TiB: 2 ** 40,
  },
  { '': 1, K: 1e3, k: 1e3, Mil: 1e6, Bil: 1e9, Tri: 1e12 },
  ...['B/s', 'b/s', 'req/s', 'ops/s', 'c/s', 'io/s'].map((unit) => ({
    [unit]: 1,
    [`k${unit}`]: 1e3,
    [`K${unit}`]: 1e3,
    [`M${unit}`]: 1e6,
    [`G${unit}`]: 1e9,
    [`T${unit}`]: 1e12,
    [`K ${unit}`]: 1e3,
    [`Ki${unit}`]: 2 ** 10,
    [`Mi${unit}`]: 2 ** 20,
    [`Gi${unit}`]: 2 ** 30,
    [`Ti${unit}`]: 2 ** 40,
  })),
]

function factorOf(unit: string, targetUnit: string): number | undefined {
  for (const family of families) {
    const size = family[unit.replace('μ', 'µ')]
    const its = family[targetUnit.replace('μ', 'µ')]
    if (size !== undefined && its !== undefined) return size / its
  }
  return undefined
}
