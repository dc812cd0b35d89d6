/** A file without a template: the values under a prefix, or one value, in a format. */
import { isLayoutPath, listOfPart, pathOfName, placesOf } from '../../core/approval/index.js'
import { failure } from '../../base/failures.js'
import { covers } from '../../base/prefixes.js'
import { sealedIn } from '../../client/api/secrets/sealed-mark.js'
import { flagFoldersOf } from '../../domain/flags/index.js'
import type { FindingPlace } from '../../domain/checks/index.js'
import {
  formatOf,
  isEmptyMapping,
  lineWriters,
  treeAt,
  writeSettings,
  type SettingsFormat,
} from '../../domain/formats/index.js'
import { deliver, settingsIn, Undeliverable } from '../../domain/formats/settings/deliver.js'
import { joinedTreeOf } from '../../domain/formats/settings/several-prefixes.js'
import type { TemplateValues } from './template-scope.js'
import type { Template } from './template.js'

export interface WholeFile {
  /** A path, or a prefix that ends in "/". */
  readonly from: string
  /** Further prefixes, whose values join those of `from`. */
  readonly shared?: readonly string[]
  readonly to: string
  /** If undefined, a string is written as it is, and anything else in the format of the extension of `to`. */
  readonly format: SettingsFormat | undefined
  readonly allowEmpty: boolean
  /** True if the file leaves out the flags of its prefixes. */
  readonly omitsFlags?: boolean
}

export function wholeFile(file: WholeFile): Template {
  const { from, shared, omitsFlags = false } = file
  const mayMean = from.endsWith('/') ? [] : [`${from}/`]
  const render: Template['render'] = (values, _warn, secrets) => {
    refuseUnset(file, settingsIn(file, values))
    const isBinary = secrets?.get(from)?.kind === 'binary'
    const as = isBinary ? (file.format ?? 'text') : formatFor(file, values)
    return deliver({ from, shared, as, file: file.to, omitsFlags }, values, secrets)
  }
  const form = file.format ?? `text-or-${formatOf(file.to) ?? 'text'}`
  return {
    reads: placesOf(file),
    ...(omitsFlags && { leftOut: flagFoldersOf(placesOf(file)) }),
    inputs: [
      {
        from,
        ...(shared && { shared }),
        as: form,
        omitsFlags,
        isOptional: file.allowEmpty,
      },
    ],
    mayMean,
    laidOut: placesOf(file),
    render,
    locateLines: (values) => locateLines(file, values),
  }
}

function locateLines(file: WholeFile, all: TemplateValues): readonly FindingPlace[] {
  const format = formatFor(file, all)
  const values = settingsIn({ ...file, as: format }, all)
  const tree = file.from.endsWith('/')
    ? joinedTreeOf(placesOf(file), values)
    : treeAt(file.from, values)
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
    const from = file.shared?.find((one) => values.has(descend(one, place, values).path))
    const { path, depth } = descend(from ?? file.from, place, values)
    line = isVerbatim === true ? line + 1 : 0
    const found = {
      path: path || '/',
      member: place.slice(depth).join('.'),
      ...(line > 0 && { line }),
    }
    return text.split('\n').map(() => found)
  })
}

/** Returns the path of the value that holds a place of the tree, and how many steps lead to it. */
function descend(
  from: string,
  place: readonly (string | number)[],
  values: TemplateValues,
): { readonly path: string; readonly depth: number } {
  let path = from.replace(/\/$/, '')
  let depth = 0
  while ((!values.has(path) || isEmptyMapping(values.get(path))) && depth < place.length)
    path = pathOfName(path, String(place[depth++]))
  return { path, depth }
}

const isRead = (file: WholeFile, path: string): boolean =>
  path === file.from || (covers(placesOf(file), path) && !isLayoutPath(path))

function formatFor({ from, to, format }: WholeFile, values: TemplateValues): SettingsFormat {
  const isText = typeof values.get(from) === 'string'
  return format ?? (isText ? undefined : formatOf(to)) ?? 'text'
}

function refuseUnset(file: WholeFile, values: TemplateValues): void {
  const paths = placesOf(file)
  if (file.allowEmpty || [...values.keys()].some((path) => isRead(file, path))) return
  const next =
    'Check the path: a prefix ends in /, and a value does not. For an empty file, add allowEmpty: true to its entry in the plan.'
  const why = failure(
    'UNKNOWN_PATH',
    `Nothing${file.omitsFlags === true ? ' but flags' : ''} is set at ${paths.join(' or ')}, so the file would be empty.`,
    next,
  )
  throw new Undeliverable(why, { paths })
}
