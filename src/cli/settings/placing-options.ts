import { Option, type Command } from 'commander'
import { isPath } from '../../core/approval/index.js'
import { badInput, usage } from '../../base/failures.js'
import {
  conversionsOf,
  leftOutLines,
  readSettings,
  type LeftOutFile,
  type Placing,
  type Setting,
} from '../../tasks/file-sync/index.js'
import { settingsFormats } from '../../domain/formats/index.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { gather } from '../shared-options.js'

export interface PlacingOptions extends Placing {
  readonly keepOrder?: boolean
  readonly identity?: readonly string[]
}

/** The most segments that a path can have. */
const everyLevel = 32

export function addPlacingOptions(
  command: Command,
  places = 'a file, a folder of files, or - for standard input',
): Command {
  return command
    .argument('<place>', places)
    .requiredOption('--below <prefix>', 'the prefix that the settings go under, e.g. /prod/shop/')
    .addOption(
      new Option(
        '--levels <n>',
        'how many levels of names become paths; deeper ones stay in the value',
      )
        .argParser(levelsOf)
        .default(Infinity, 'all, but an active mapping stays one value'),
    )
    .addOption(
      new Option('--format <format>', 'how to read the files (default: by extension)').choices(
        settingsFormats,
      ),
    )
    .option('--environment <name>', 'for an export of Unleash that has several: the one to take')
    .option('--keep-order', 'the order of names counts, and is kept in a layout (default)')
    .option('--no-keep-order', 'leave layouts alone')
    .option('--identity <file>', 'open sealed values with this identity file; repeatable', gather)
}

export function placingOf({ below, levels, format, environment }: Placing): Placing {
  const prefix = below.endsWith('/') ? below : `${below}/`
  if (prefix === '/' || isPath(prefix.slice(0, -1)))
    return { below: prefix, levels, format, environment }
  throw badInput(`"${below}" is not a prefix.`, 'A prefix looks like /prod/shop/.')
}

/** Reads the files, and says which were left out. */
export async function readPlace(
  session: Session,
  place: string,
  placing: Placing,
  output: Pick<Session['output'], 'note'> = session.output,
): Promise<{ readonly settings: readonly Setting[]; readonly leftOut: readonly LeftOutFile[] }> {
  const { environment, resolve } = session
  const leftOut: LeftOutFile[] = []
  const settings = await readSettings(place === '-' ? place : resolve(place), placing, leftOut, {
    ...(place === '-' && { stdin: environment.stdin }),
    warn: (line) => {
      output.note(escapeLine(line))
    },
  })
  const conversions = conversionsOf(settings)
  if (
    placing.environment !== undefined &&
    !conversions.some(({ product }) => product === 'Unleash')
  )
    throw usage('--environment is only for an export of Unleash.', 'Choose the place with --below.')
  output.note(leftOutLines(leftOut), conversions.flatMap(({ notes }) => notes).map(escapeLine))
  return { settings, leftOut }
}

function levelsOf(text: string): number {
  const levels = Number(text)
  if (/^\d{1,2}$/.test(text) && levels <= everyLevel) return levels
  throw usage(`--levels must be a whole number from 0 to ${everyLevel}, not "${text}".`)
}
