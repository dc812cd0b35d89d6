import type { ChangeState } from '../../../../core/approval/index.js'
import { CountersignError } from '../../../../base/errors.js'
import type { AccessReads } from '../../access/index.js'
import { changesListedMax } from '../limits.js'

export const changeFilters = {
  limit: { type: 'integer', minimum: 1, maximum: changesListedMax, default: 30 },
  state: { description: 'States, such as `open,approved`.', type: 'string', maxLength: 100 },
  prefix: { type: 'string', minLength: 1, maxLength: 1024 },
  author: { type: 'string', minLength: 1, maxLength: 63 },
} as const

/** A search cursor is one or two log indexes. */
export const cursorSchema = { type: 'string', pattern: '^[0-9]{1,15}(-[0-9]{1,15})?$' } as const

export const behindOf = (cursor: string | undefined): { readonly behind?: readonly number[] } =>
  cursor === undefined ? {} : { behind: cursor.split('-').map(Number) }

export const cursorOf = (indexes: readonly number[] | null): string | null =>
  indexes?.join('-') ?? null

/** Parses a list of states such as `open,approved`. Throws INPUT_INVALID. */
export function statesIn(
  node: AccessReads,
  text: string | undefined,
): { readonly states?: readonly ChangeState[] } {
  if (text === undefined) return {}
  const states = Object.keys(node.status().machine.changesByState) as readonly ChangeState[]
  const wanted = text.split(',').map((word) => {
    const known = states.find((candidate) => candidate === word.toUpperCase())
    if (known !== undefined) return known
    const message = `There is no state "${word}"; the states are ${states.join(', ')}.`
    throw new CountersignError('INPUT_INVALID', message, { details: { states } })
  })
  return { states: wanted }
}
