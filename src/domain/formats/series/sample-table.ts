/** Reads a file of measurements into rows of cells. The file is CSV with any common delimiter, or a JSON export. */
import { definedFields } from '../../../base/defined-fields.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { badInput } from '../../../base/failures.js'
import { findOpeningFence, pasteFaultInJson } from '../../../base/pasted-text.js'
import { isObject } from '../../../base/unknown-json.js'
import { looksLikeTime } from './sample-times.js'

export interface SampleTable {
  /** The name of the series in the file, or empty if only its columns have names. */
  readonly name: string
  /** Labels that distinguish series of the same name. */
  readonly tags?: string
  /** Column names. If undefined, they are detected in the rows. */
  readonly columns?: readonly string[]
  readonly rows: readonly (readonly string[])[]
  readonly placeOf: (row: number) => string
  /** The usual decimal separator in such a file, if that is known. */
  readonly decimal?: '.' | ','
}

export async function readTables(text: string, file: string): Promise<readonly SampleTable[]> {
  const fence = findOpeningFence(text)
  if (fence !== undefined) throw badInput(`${file}, line ${fence.line}: ${fence.why}.`)
  return /^\s*[[{]/.test(text) ? readJson(text, file) : [await readCsv(text, file)]
}

/**
 * Refuses a very sparse table. Short rows are padded, so thousands of columns over thousands of rows would take
 * gigabytes.
 */
export function refuseSparse(place: () => string, cells: number, given: number): void {
  if (cells <= 1_000_000 + 16 * given) return
  throw badInput(
    `${place()}: most rows lack most of the columns.`,
    'Export fewer series, or rows of time,series,value.',
  )
}

async function readCsv(text: string, file: string): Promise<SampleTable> {
  // Excel can name the delimiter in the first line.
  const [hint = '', said] = /^sep=(.)\n/i.exec(text) ?? []
  const delimiter = said ?? delimiterOf(text)
  const { parse, CsvError } = await import('csv-parse/sync')
  const bare = text.slice(hint.length)
  // Quotes are relaxed because some programs write `="63.5"` to stop a spreadsheet from changing a value.
  const options = { delimiter, relax_column_count: true, relax_quotes: true }
  let records: Iterable<readonly string[]>
  try {
    // Without quotes, each line is a record. Splitting takes a fraction of the parser's time and memory.
    records = bare.includes('"') ? parse(bare, options) : recordsOf(bare, delimiter)
  } catch (error) {
    if (!(error instanceof CsvError)) throw error
    throw badInput(`${file}: ${error.message}.`, 'Close the quotes, or remove them.')
  }
  const rows: string[][] = []
  const places: number[] = []
  let next = 0
  for (const record of records) {
    const place = next++
    const cells = record.map(plainCell)
    if (cells.every((cell) => cell === '') || isComment(cells)) continue
    rows.push(cells)
    places.push(place)
  }
  // Line numbers are computed only for an error, because counting them takes longer than reading the file.
  const placeOf = (row: number): string => {
    const to = (places[row] ?? 0) + 1
    const before = parse(bare, { ...options, to, info: true }) as unknown as readonly Counted[]
    const line = (before.at(-1)?.info.lines ?? 1) + (hint === '' ? 0 : 1)
    return `${file}, line ${line}`
  }
  const decimal = delimiter === ',' ? '.' : delimiter === ';' ? ',' : undefined
  return { name: '', rows, placeOf, ...definedFields({ decimal }) }
}

function* recordsOf(text: string, delimiter: string): Generator<readonly string[]> {
  for (let from = 0; from < text.length;) {
    const end = text.indexOf('\n', from)
    const to = end < 0 ? text.length : end
    yield text.slice(from, to).split(delimiter)
    from = to + 1
  }
}

/** A leading `#` starts a comment, except in spreadsheet errors such as `#REF!` and `####`. */
function isComment([first = '', ...others]: readonly string[]): boolean {
  if (!first.startsWith('#')) return false
  const isFault = /^#(#+|N\/?[AV]|[\p{Lu}\d/_]+[!?])$/u.test(first)
  return !isFault || others.every((cell) => cell === '')
}

interface Counted {
  readonly info: { readonly lines: number }
}

const plainCell = (cell: string): string =>
  /[^\w.:+-]/.test(cell)
    ? cell
        .replace(/^="(.*)"$/, '$1')
        .replace(/[\s\u202f]+/g, ' ')
        .replace(/[’]/g, "'")
        .trim()
    : cell

/**
 * Picks the delimiter that most lines have outside quotes. The comma comes last, because numbers contain commas too.
 */
function delimiterOf(text: string): string {
  const lines = text
    .slice(0, 20_000)
    .split('\n', 200)
    .map((line) => line.replace(/"[^"]*"/g, ''))
    .filter((line) => line.trim() !== '')
  const isUsual = (sign: string) =>
    lines.filter((line) => line.includes(sign)).length * 2 > lines.length
  return ['\t', ';', '|'].find(isUsual) ?? ','
}

type Scalar = string | number | boolean | null

/**
 * Reads the JSON of Prometheus, Grafana, Graphite, CloudWatch and similar systems. It searches the document for times
 * and values, which may be pairs, objects, or two parallel lists.
 */
function readJson(text: string, file: string): readonly SampleTable[] {
  const tables: SampleTable[] = []
  try {
    for (const document of parseJson(text, file)) collect(document, '', tables, file)
  } catch (error) {
    // `collect` is recursive, so deep nesting overflows the stack.
    if (!(error instanceof RangeError)) throw error
    throw badInput(`${file} is nested too deep.`, 'Export it again, or save it as CSV.')
  }
  // Drop tables without times, such as an export's lists of labels and fields.
  const found = tables.filter(({ rows }) => rows.some((cells) => cells.some(looksLikeTime)))
  const byName = groupedBy(found, ({ name }) => name)
  return found.map((table) => {
    const { name, tags = '' } = table
    return tags === '' || byName.get(name)?.length === 1
      ? table
      : { ...table, name: `${name}{${tags}}` }
  })
}

function parseJson(text: string, file: string): readonly unknown[] {
  try {
    return [JSON.parse(text)]
  } catch (error) {
    const lines = text.split('\n').filter((line) => line.trim() !== '')
    try {
      // Try one object per line, as VictoriaMetrics and jq write.
      const objects = lines.map((line): unknown => JSON.parse(line))
      if (lines.length > 1) return objects.every(isFlat) ? [objects] : objects
    } catch {
      // The first parse error is the more useful one.
    }
    const why = error instanceof Error ? error.message : ''
    throw badInput(
      `${file} is not JSON: ${pasteFaultInJson(text) ?? why}.`,
      'Export it again, or save it as CSV.',
    )
  }
}

function collect(
  node: unknown,
  above: string,
  tables: SampleTable[],
  file: string,
  tagsAbove = '',
): void {
  const tags = isObject(node) ? (tagsOf(node) ?? tagsAbove) : tagsAbove
  const name = isObject(node) ? (nameOf(node) ?? above) : above
  const add = (rows: readonly (readonly Scalar[])[], columns?: readonly string[]): void => {
    const place = name === '' ? file : `${file}, ${name}`
    tables.push({
      name,
      tags,
      ...definedFields({ columns }),
      rows: rows.map((row) => row.map(cellOf)),
      placeOf: (row) => `${place}, sample ${row + 1}`,
      decimal: '.',
    })
  }
  if (Array.isArray(node)) {
    const items: readonly unknown[] = node
    if (items.length === 0) return
    if (items.every(isRow)) add(items)
    else if (items.every(isFlat)) {
      const names = items.flatMap((item) => Object.keys(item))
      const columns = [...new Set(names)]
      refuseSparse(() => file, columns.length * items.length, names.length)
      add(
        items.map((item) => columns.map((column) => item[column] ?? null)),
        columns,
      )
    } else for (const item of items) collect(item, name, tables, file, tags)
    return
  }
  if (!isObject(node)) return
  const { datapoints } = node
  // Graphite puts the value first. Name the columns, because a growing value such as a byte count can look like a time.
  if (isRows(datapoints) && datapoints.every(([, at = null]) => looksLikeTime(cellOf(at)))) {
    add(datapoints, ['value', 'time'])
    return
  }
  const lists = listsOf(node)
  if (lists !== undefined) {
    const length = lists[0]?.values.length ?? 0
    const rows = Array.from({ length }, (_, row) => lists.map(({ values }) => values[row] ?? null))
    add(
      rows,
      lists.map(({ column }) => column),
    )
    return
  }
  for (const inner of Object.values(node)) collect(inner, name, tables, file, tags)
}

const isScalar = (node: unknown): node is Scalar => node === null || typeof node !== 'object'
const isRow = (node: unknown): node is readonly Scalar[] =>
  Array.isArray(node) && node.length > 1 && node.every(isScalar)
const isRows = (node: unknown): node is readonly (readonly Scalar[])[] =>
  Array.isArray(node) && node.length > 0 && node.every(isRow)
const isFlat = (node: unknown): node is Readonly<Record<string, Scalar>> =>
  isObject(node) && Object.values(node).every(isScalar)

const cellOf = (value: Scalar): string => (value === null ? '' : plainCell(String(value)))

/** Names a series by its Prometheus labels, or by the name field of another export format. */
function nameOf(node: Readonly<Record<string, unknown>>): string | undefined {
  const { metric } = node
  if (isObject(metric)) {
    const { __name__: name = '', ...labels } = metric
    const texts = labelsText(labels)
    return `${labelText(name)}${texts === '' ? '' : `{${texts}}`}`
  }
  return [node['target'], node['Label'], node['name'], node['refId'], metric].find(
    (each): each is string => typeof each === 'string' && each !== '',
  )
}

/** Returns the tags that InfluxDB (`tags`) and Datadog (`scope`) give beside the name. */
function tagsOf({ tags, scope }: Readonly<Record<string, unknown>>): string | undefined {
  if (isObject(tags)) return labelsText(tags)
  return typeof scope === 'string' ? scope : undefined
}

const labelsText = (labels: Readonly<Record<string, unknown>>): string =>
  Object.entries(labels)
    .map(([label, value]) => `${label}="${labelText(value)}"`)
    .join(', ')

/** `String` would throw on an object that has a member named `toString`. */
const labelText = (value: unknown): string =>
  isScalar(value) ? String(value) : JSON.stringify(value)

interface List {
  readonly column: string
  readonly values: readonly Scalar[]
}

/** Finds parallel lists of times and values, such as a Grafana frame or CloudWatch's `Timestamps` and `Values`. */
function listsOf(node: Readonly<Record<string, unknown>>): readonly List[] | undefined {
  const { schema, data } = node
  const named =
    isObject(schema) && Array.isArray(schema['fields']) && isObject(data)
      ? frameLists(schema['fields'], data['values'])
      : Object.entries(node).map(([column, values]) => ({ column, values }))
  const lists = named.filter((each): each is List => isList(each.values))
  const lengths = new Set(lists.map(({ values }) => values.length))
  const hasTimes = lists.some(({ values: [first = null] }) => looksLikeTime(cellOf(first)))
  return lists.length > 1 && lengths.size === 1 && hasTimes ? lists : undefined
}

const isList = (node: unknown): node is readonly Scalar[] =>
  Array.isArray(node) && node.length > 0 && node.every(isScalar)

function frameLists(fields: readonly unknown[], values: unknown) {
  return fields.map((field, at) => {
    const { name, labels } = isObject(field) ? field : {}
    const texts = isObject(labels) ? labelsText(labels) : ''
    const column = `${typeof name === 'string' ? name : ''}${texts === '' ? '' : ` {${texts}}`}`
    return { column, values: Array.isArray(values) ? (values[at] as unknown) : undefined }
  })
}
