/** A file without a template: the values under a prefix, or one value, in a format. */
import { isAtOrBelow, pathOfName } from '../../approval/index.js'
import { badInput, failure } from '../../base/failures.js'
import { sealedSetting } from '../../client/held-sealed.js'
import type { FindingPlace } from '../../client/review/index.js'
import {
  configMapNameOf,
  formatOf,
  lineWriters,
  treeAt,
  treeOf,
  writeSettings,
  type RawValue,
  type SettingsFormat,
} from '../../formats/index.js'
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
  const hasIni = (file.format ?? formatOf(file.to)) === 'ini'
  const render: Template['render'] = (values) => {
    const { tree, format } = collect(file, values)
    return writeSettings(tree, format, { name: configMapNameOf(from) })
  }
  return {
    reads: [from],
    mayMean,
    laidOut: [from],
    hasIni,
    render,
    locateLines: (values) => locateLines(file, values),
  }
}

function locateLines(file: WholeFile, values: Values): readonly FindingPlace[] {
  const { tree, format } = collect(file, values)
  if (format === 'configmap' || format === 'docker-env') return []
  if (format === 'text') {
    return writeSettings(tree, format)
      .split('\n')
      .map((_, at) => ({ path: file.from, line: at + 1 }))
  }
  let line = 0
  return lineWriters[format](tree).flatMap(({ text, place, isVerbatim }) => {
    let [path, depth] = [file.from.replace(/\/$/, ''), 0]
    while (!values.has(path) && depth < place.length)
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

function collect(
  { from, to, format: given, allowEmpty }: WholeFile,
  values: Values,
): { readonly tree: RawValue; readonly format: SettingsFormat } {
  refuseSealed(from, values)
  const isPrefix = from.endsWith('/')
  const tree = isPrefix ? treeOf(from, values) : treeAt(from, values)
  const isUnset = tree === undefined || (isPrefix && tree instanceof Map && tree.size === 0)
  if (isUnset && !allowEmpty) {
    const next =
      'Check the path: a prefix ends in /, and a value does not. For an empty file, add allowEmpty: true to its entry in the plan.'
    throw failure('UNKNOWN_PATH', `Nothing is set at ${from}, so the file would be empty.`, next)
  }
  const isText = typeof values.get(from) === 'string'
  const format = given ?? (isText ? undefined : formatOf(to)) ?? 'text'
  const nothing = format === 'text' ? '' : new Map<string, never>()
  return { tree: tree === undefined ? nothing : tree, format }
}

/** A service would take the ciphertext for its setting. */
function refuseSealed(from: string, values: Values): void {
  for (const [path, value] of values) {
    const isRead = from.endsWith('/') ? isAtOrBelow(path, from) : path === from
    const sealed = isRead ? sealedSetting(path, value) : null
    if (sealed === null) continue
    throw badInput(
      `${path} is sealed (${sealed.keyReference}).`,
      'Add the identity file of the service to the plan: identity: <file>. The value must be sealed for that service.',
    )
  }
}
