/** The place of standing approvals. */
import type { Id, Path } from './types.js'

export const standingPrefix = '/sys/standing/'

export const standingPathOf = (name: Id): Path => `${standingPrefix}${name}`

export const isStandingPath = (path: Path): boolean => path.startsWith(standingPrefix)
