/**
 * How a name in a file becomes segments of a path, and a segment a name again (docs/reference/file-formats.md#names). A name that is
 * valid in a path stays as it is. Any other name becomes one segment, with `~XX` for each byte that a path cannot have.
 */
import { sha256OfText } from '../../signing/hash.js'
import { isSegment } from '../forms/path.js'
import { isLayoutPath } from '../layout-path.js'
import { limits } from '../limits.js'

const emptyName = '~empty'
/** 64 bits: nobody finds a second name for the segment of a long one. */
const digestLength = 16

/** A name has several segments only if it has slashes between valid ones, such as `prometheus.io/scrape`. */
export function segmentsOfName(name: string): readonly string[] {
  const parts = name.split('/')
  return parts.every((part) => isSegment(part) && !isLayoutPath(`/${part}`))
    ? parts
    : [escaped(name)]
}

/** `folder` may end in "/". */
export const pathOfName = (folder: string, name: string): string =>
  [folder.replace(/\/$/, ''), ...segmentsOfName(name)].join('/')

function escaped(name: string): string {
  if (name === '') return emptyName
  const unsafe = /^\.\.?$/.test(name) ? /\./g : /[^A-Za-z0-9._-]/gu
  const segment = name.replace(unsafe, bytesOf)
  if (segment.length <= limits.pathSegmentBytesMax) return segment
  // Only a layout can give such a name back. The digest keeps long names apart, and ties each to its segment.
  const start = segment.slice(0, limits.pathSegmentBytesMax - digestLength - 2)
  return `${start.replace(/~.?$/, '')}~~${sha256OfText(name).slice(0, digestLength)}`
}

const bytesOf = (character: string): string =>
  [...new TextEncoder().encode(character)]
    .map((byte) => `~${byte.toString(16).toUpperCase().padStart(2, '0')}`)
    .join('')

/** A segment that no name is escaped to, such as `backup~41`, is its own name. So no two segments have the same name. */
export function nameOfSegment(segment: string): string {
  if (!segment.includes('~')) return segment
  if (segment === emptyName) return ''
  try {
    const name = decodeURIComponent(segment.replaceAll('~', '%'))
    return segmentsOfName(name).join('/') === segment ? name : segment
  } catch {
    return segment
  }
}
