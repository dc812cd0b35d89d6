import { Option, type Command } from 'commander'
import { isPath } from '../../approval/index.js'
import { badInput, usage } from '../../base/failures.js'
import type { Placing } from '../../client/import/index.js'

/** The most segments that a path can have. */
const everyLevel = 32

export function addPlacingOptions(command: Command): Command {
  return command
    .argument('<place>', 'a .env, JSON, YAML, .properties or INI file, or a folder of them')
    .requiredOption('--below <prefix>', 'the prefix that the settings go under, e.g. /prod/shop/')
    .addOption(
      new Option(
        '--levels <n>',
        'how many levels of names become paths; deeper ones stay in the value',
      )
        .argParser(levelsOf)
        .default(everyLevel, 'all'),
    )
}

export function placingOf({ below, levels }: Placing): Placing {
  const prefix = below.endsWith('/') ? below : `${below}/`
  if (prefix === '/' || isPath(prefix.slice(0, -1))) return { below: prefix, levels }
  throw badInput(`"${below}" is not a prefix.`, 'A prefix looks like /prod/shop/.')
}

function levelsOf(text: string): number {
  const levels = Number(text)
  if (/^\d{1,2}$/.test(text) && levels <= everyLevel) return levels
  throw usage(`--levels must be a whole number from 0 to ${everyLevel}, not "${text}".`)
}
