/** A file without a template: the values under a prefix, or one value, in a format. */
import { isLayoutPath, listOfPart, pathOfName } from '../../approval/index.js'
import { failure } from '../../base/failures.js'
import { sealedIn } from '../../client/held-sealed.js'
import type { FindingPlace } from '../../client/review/index.js'
import {
  formatOf,
  isEmptyMapping,
  lineWriters,
  treeAt,
  treeOf,
  writeSettings,
  type SettingsFormat,
} from '../../formats/index.js'
import { deliver, Undeliverable } from '../../formats/settings/deliver.js'
import type { Values } from './template-scope.js'
import type { Template } from './template.js'

export interface WholeFile {
  /** A path, or a prefix that ends in "/". */
  readonly from: string
  readonly to: string
  /** If undefined, a string is written as it is, and anything else in the format of the extension of `to`. */
  readonly format: SettingsFormat | undefined
  readonly allowEmpty: boolean
}

export function wholeFile(file: WholeFile): Template {
  const { from } = file
  const mayMean = from.endsWith('/') ? [] : [`${from}/`]
  const render: Template['render'] = (values, _warn, secrets) => {
    refuseUnset(file, values)
    const isBinary = secrets?.get(from)?.kind === 'binary'
    const as = isBinary ? (file.format ?? 'text') : formatFor(file, values)
    return deliver({ from, as, file: file.to }, values, secrets)
  }
  return {
    reads: [from],
    inputs: [
      {
        from,
        as: file.format ?? `text-or-${formatOf(file.to) ?? 'text'}`,
        isOptional: file.allowEmpty,
      },
    ],
    mayMean,
    laidOut: [from],
    render,
    locateLines: (values) => locateLines(file, values),
  }
}

function locateLines(file: WholeFile, values: Values): readonly FindingPlace[] {
  const format = formatFor(file, values)
  const tree = file.from.endsWith('/') ? treeOf(file.from, values) : treeAt(file.from, values)
  // The lines of a secret are not known here, so no line after it can be placed.
  const hasSecret = [...values].some(
    ([path, value]) => isRead(file, listOfPart(path) ?? path) && sealedIn(value) !== null,
  )
  if (tree === undefined || hasSecret) return []
  if (format === 'configmap' || format === 'docker-env') return []
  if (format === 'text') {
    return writeSettings(tree, format)
      .split('\n')
      .map((_, at) => ({ path: file.from, line: at + 1 }))
  }
  let line = 0
  return lineWriters[format](tree).flatMap(({ text, place, isVerbatim }) => {
    let [path, depth] = [file.from.replace(/\/$/, ''), 0]
    while ((!values.has(path) || isEmptyMapping(values.get(path))) && depth < place.length)
      path = pathOfName(path, String(place[depth++]))
    line = isVerbatim === true ? line + 1 : 0
    const found = {
      path: path || '/',
      member: place.slice(depth).join('.'),
      ...(line > 0 && { line }),
    }
    return text.split('\n').map(() => found)
  })
}

const isRead = ({ from }: WholeFile, path: string): boolean =>
  from.endsWith('/') ? path.startsWith(from) && !isLayoutPath(path) : path === from

function formatFor({ from, to, format }: WholeFile, values: Values): SettingsFormat {
  const isText = typeof values.get(from) === 'string'
  return format ?? (isText ? undefined : formatOf(to)) ?? 'text'
}

function refuseUnset(file: WholeFile, values: Values): void {
  const { from, allowEmpty } = file
  if (allowEmpty || [...values.keys()].some((path) => isRead(file, path))) return
  const next =
    'Check the path: a prefix ends in /, and a value does not. For an empty file, add allowEmpty: true to its entry in the plan.'
  const why = failure(
    'UNKNOWN_PATH',
    `Nothing is set at ${from}, so the file would be empty.`,
    next,
  )
  throw new Undeliverable(why, { paths: [from] })
}
