/**
 * How a unit reads its values, as words for its reports or its watch (docs/reference/trials.md#the-review-of-services). For example:
 * `environment identity allow=PATH`, or `files service=shop in=/prod/shop/ yaml=app/ line?=banner`.
 */
import { commonFolderOf } from '../../base/prefixes.js'
import { isPath } from './forms/path.js'
import { isId } from './forms/shape.js'
import { textBytesOf } from './bodies/report.js'
import { limits } from './limits.js'
import type { Id, Label, UnitReport } from './types.js'

export interface ReadMode {
  readonly kind: 'environment' | 'files' | 'library'
  /** The name that the unit gives its service. */
  readonly service?: Id | undefined
  readonly hasIdentity: boolean
  /** Set by a file agent that opens a secret whose services are listed in its header. */
  readonly readsLongLists?: true
  /** The names of `exec --allow`. */
  readonly allowed?: readonly string[]
  /** What its files read. */
  readonly inputs?: readonly FileInput[]
}

export interface FileInput {
  /** A path, or a prefix that ends in "/". */
  readonly from: string
  /** Further prefixes whose values go into the same file or environment. */
  readonly shared?: readonly string[] | undefined
  /**
   * A format, or `text-or-FORMAT` if a string is written as it is. A tag of a template takes a `line`, a `scalar`, a
   * `value` other than null, or `any`.
   */
  readonly as: string
  readonly isOptional: boolean
}

const labelName = 'countersign/reads'
/** A longer text loses its last inputs, which are then not checked. */
export const readModeLengthMax = 2048
/** What a report keeps free for the labels that a relay or a later step adds. */
const spare = { labels: 5, bytes: 424 }

/** Returns an empty text if not even the allowed names fit, because a part of them would cause false alarms. */
export function writeReadMode(mode: ReadMode, lengthMax = readModeLengthMax): string {
  const { kind, service = '', hasIdentity, allowed = [], inputs = [] } = mode
  const folder = commonFolderOf(inputs.flatMap(placesOf))
  let text = [
    kind,
    ...(isId(service) ? [`service=${service}`] : []),
    ...(hasIdentity ? ['identity'] : []),
    ...(mode.readsLongLists ? ['long-lists'] : []),
    ...allowed.filter((name) => /^\w+$/.test(name)).map((name) => `allow=${name}`),
    ...(folder === '' ? [] : [`in=${folder}`]),
  ].join(' ')
  if (text.length > lengthMax) return ''
  const words = inputs.map((input) => {
    const places = placesOf(input).map((place) => place.slice(folder.length))
    return ` ${input.as}${input.isOptional ? '?' : ''}=${places.join(',')}`
  })
  for (const word of new Set(words)) if (text.length + word.length <= lengthMax) text += word
  return text
}

export const placesOf = ({
  from,
  shared = [],
}: Pick<FileInput, 'from' | 'shared'>): readonly string[] => [from, ...shared]

const isPlace = (text: string): boolean => text === '/' || isPath(text.replace(/\/$/, ''))

/** Returns undefined for an unknown kind. Unknown words, which later builds may add, are ignored. */
export function parseReadMode(text: string): ReadMode | undefined {
  const [kind, ...words] = text.length > readModeLengthMax ? [] : text.split(' ')
  if (kind !== 'environment' && kind !== 'files' && kind !== 'library') return undefined
  const allowed: string[] = []
  const inputs: FileInput[] = []
  let service: Id | undefined
  let folder = ''
  for (const word of words) {
    const [, name, optional, value = ''] = /^([a-z-]+)(\?)?=(.*)$/.exec(word) ?? []
    const [from = '', ...shared] = value.split(',').map((place) => folder + place)
    if (name === 'service') service = isId(value) ? value : undefined
    else if (name === 'allow') allowed.push(value)
    else if (name === 'in') folder = value
    else if (name !== undefined && [from, ...shared].every(isPlace)) {
      const isOptional = optional !== undefined
      inputs.push({ from, ...(shared.length > 0 && { shared }), as: name, isOptional })
    }
  }
  const mode: ReadMode = { kind, service, hasIdentity: words.includes('identity'), allowed, inputs }
  return words.includes('long-lists') ? { ...mode, readsLongLists: true } : mode
}

/** Released nodes refuse new fields, so the text goes into as many labels of one name as it needs and as fit. */
export function withReadMode(report: UnitReport, mode: ReadMode): UnitReport {
  const labels = [...(report.labels ?? [])]
  const each = limits.readerTextMax
  const freeBytes = limits.reportedUnitBytesMax - spare.bytes - textBytesOf(report)
  const free = Math.min(
    limits.readerLabelsMax - spare.labels - labels.length,
    Math.floor(freeBytes / (labelName.length + each)),
  )
  const text = writeReadMode(mode, Math.min(readModeLengthMax, free * each))
  for (let at = 0; at < text.length; at += each) {
    labels.push({ name: labelName, value: text.slice(at, at + each) })
  }
  return text === '' ? report : { ...report, labels }
}

/** Returns an empty text if the unit does not say how it reads. */
export function readModeTextIn(labels: readonly Label[] = []): string {
  let text = ''
  for (const { name, value } of labels) if (name === labelName) text += value
  return text
}
