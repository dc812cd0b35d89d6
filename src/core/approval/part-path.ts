/** The place of a part: a secret that is sealed on its own, beneath the list or mapping that it belongs in. */

export const partsName = '~sealed'

/** Returns the path of the value that a part belongs to, or undefined if `path` is no part's. */
export function listOfPart(path: string): string | undefined {
  const end = path.indexOf(`/${partsName}/`)
  return end > 0 ? path.slice(0, end) : undefined
}

export const pathOfPart = (list: string, name: string): string => `${list}/${partsName}/${name}`
