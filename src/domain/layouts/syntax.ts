/**
 * The syntax of an imported file, which only reviews use. Released readers refuse a layout with a new field. So it is a
 * mark on a name such as `=toml`, which does nothing for any reader, because that name never looks like another type.
 */
import { isPositionPath } from '../../core/approval/layout-path.js'
import type { Layout } from '../../core/approval/layouts/layout.js'

const syntaxes = ['yaml', 'json', 'toml', 'env', 'properties', 'ini'] as const

export type FileSyntax = (typeof syntaxes)[number]

const markFor = (format: string): string => `/=${format}`

const isSyntaxMark = (mark: string): boolean => syntaxes.some((one) => markFor(one) === mark)

/** In place of a syntax, the layout of one setting says that it belongs to the file around it. */
const partMark = markFor('part')

export const isReviewMark = (mark: string): boolean => isSyntaxMark(mark) || mark === partMark

export const isPartOfFile = (path: string, layout: Layout): boolean =>
  isPositionPath(path) || layout.bareNames.has(partMark)

export const asPartOfFile = (layout: Layout): Layout => ({
  ...layout,
  bareNames: new Set([...layout.bareNames, partMark]),
})

export const syntaxOf = (layout: Layout | undefined): FileSyntax | undefined =>
  syntaxes.find((one) => layout?.bareNames.has(markFor(one)))

export function withSyntax(layout: Layout, format: string): Layout {
  const others = [...layout.bareNames].filter((mark) => !isSyntaxMark(mark))
  return { ...layout, bareNames: new Set([...others, ...[markFor(format)].filter(isSyntaxMark)]) }
}
