/** A developer runs a service without its key, and brings secrets of their own. */
import { isLayoutPath, listOfPart } from '../../core/approval/index.js'
import type { OpenedValues } from '../../client/api/secrets/secret-opener.js'
import { variablesOf } from '../../domain/formats/settings/deliver.js'
import { joinedTreeOf } from '../../domain/formats/settings/several-prefixes.js'

export interface UnopenedSecret {
  readonly path: string
  readonly variable: string
}

/** A list with a secret in it is one variable, so all of it is left out. */
export function withoutClosedSecrets(
  prefixes: readonly string[],
  { values, secrets }: OpenedValues,
  leftOut: (secret: UnopenedSecret) => void,
): OpenedValues['values'] {
  const settingOf = (path: string): string => listOfPart(path) ?? path
  const closed = new Set(
    [...secrets].flatMap(([path, { kind }]) => (kind === 'closed' ? settingOf(path) : [])),
  )
  const layouts = [...values].filter(([path]) => isLayoutPath(path))
  for (const path of closed) {
    const alone = joinedTreeOf(prefixes, new Map([...layouts, [path, '']]))
    for (const variable of variablesOf(alone).keys()) leftOut({ path, variable })
  }
  return new Map([...values].filter(([path]) => !closed.has(settingOf(path))))
}
