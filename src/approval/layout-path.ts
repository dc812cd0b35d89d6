/**
 * The place of a layout: the value in which `import` keeps what paths and canonical JSON lose of a file, such as the
 * order of its names. It lies under the file's prefix, so that a reader gets it with the same read, proof and stage.
 */
import type { Path } from './types.js'

const layoutName = '~layout'

/** `prefix` ends in "/". */
export const layoutPathOf = (prefix: string): Path => `${prefix}${layoutName}`

export const isLayoutPath = (path: string): boolean => path.endsWith(`/${layoutName}`)
