/**
 * The place of a layout: the value in which `import` keeps what paths and canonical JSON lose of a file, such as the
 * order of its names. It lies under the file's prefix, so that a reader gets it with the same read, proof and stage.
 */
import type { Path } from './types.js'

const layoutName = '~layout'

/** `prefix` ends in "/". */
export const layoutPathOf = (prefix: string): Path => `${prefix}${layoutName}`

export const isLayoutPath = (path: string): boolean => path.endsWith(`/${layoutName}`)

/**
 * The prefix of the layouts that each give some names of `folder` a position (layouts/positions.ts). It lies under
 * DEFAULT, because a write there is bound by the rules of the whole folder (rules/effect.ts), also on released nodes.
 */
export const positionsPrefixOf = (folder: string): string => `${folder}/DEFAULT/~position/`

const positionEnd = /\/DEFAULT\/~position\/[^/]+\/~layout$/

export const isPositionPath = (path: string): boolean => positionEnd.test(path)

/** Returns the folder whose names a layout speaks of, without a final "/". */
export const folderOfLayout = (path: string): string =>
  path.slice(0, positionEnd.exec(path)?.index ?? path.lastIndexOf('/'))
