/** Parses the options of `npm run attack`. */
import { parseArgs } from 'node:util'
import type { Attack } from './attack.js'
import { attacks } from './attacks/index.js'

export interface AttackOptions {
  readonly attacks: readonly Attack[]
  readonly json: boolean
  readonly list: boolean
}

export class UsageError extends Error {
  override readonly name = 'UsageError'
}

export const usage = `npm run attack -- [options]

  --only NAME[,NAME]  run only these attacks (default: all)
  --json              one JSON line per attack on stdout; text goes to stderr
  --list              list the attacks`

/** Throws UsageError. */
export function parseOptions(parameters: readonly string[]): AttackOptions {
  const { only, json = false, list = false } = parse(parameters)
  return { attacks: only?.split(',').map(attackOf) ?? [...attacks.values()], json, list }
}

function parse(parameters: readonly string[]) {
  try {
    return parseArgs({
      args: [...parameters],
      options: { only: { type: 'string' }, json: { type: 'boolean' }, list: { type: 'boolean' } },
    }).values
  } catch (error) {
    throw new UsageError(error instanceof Error ? error.message : String(error))
  }
}

function attackOf(name: string): Attack {
  const found = attacks.get(name)
  if (found !== undefined) return found
  throw new UsageError(`There is no attack ${name}. There are ${[...attacks.keys()].join(', ')}.`)
}
