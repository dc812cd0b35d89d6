/** Tells from a path alone what it has to do with flags. */
import { isLayoutPath, isSystemPath, listOfPart } from '../../core/approval/index.js'
import { flagsFolder, publicFlagsFolder } from './flag.js'

/** Returns the `flags/` folder over a setting, with its final slash. */
export function flagsFolderOf(path: string): string | undefined {
  const at = path.indexOf(`/${flagsFolder}`)
  if (at < 0 || isSystemPath(path) || isLayoutPath(path)) return undefined
  return path.slice(0, at + 1) + flagsFolder
}

export const isUnderFlags = (path: string): boolean => flagsFolderOf(path) !== undefined

/** `import` stores a mapping as a folder, and a list as one value. So a flag's rules may have a path of their own. */
export const rulesPathOf = (flag: string): string => `${flag}/rules`

/** Returns the flag whose rules would be at this path. */
export function flagOfRulesPath(path: string): string | undefined {
  const flag = path.slice(0, path.lastIndexOf('/'))
  const isRules = path === rulesPathOf(flag) && listOfPart(path) === undefined
  return isRules && isUnderFlags(flag) ? flag : undefined
}

/** Returns the key of the flag that `true` at this path makes public. */
export function publicFlagAt(path: string): string | undefined {
  const at = path.indexOf(`/${publicFlagsFolder}`)
  if (at < 0 || isSystemPath(path) || isLayoutPath(path)) return undefined
  return path.slice(at + 1 + publicFlagsFolder.length)
}
