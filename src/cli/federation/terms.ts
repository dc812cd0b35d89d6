/** The options with which people choose what a cluster takes from another. */
import type { Command } from 'commander'
import { isDrillName, parseDuration } from '../../core/approval/index.js'
import { badInput, usage } from '../../base/failures.js'
import type { ClusterDirectory } from '../../client/api/index.js'
import type { FollowTerms } from '../../tasks/federation/index.js'
import type { Output } from '../output.js'
import { gather } from '../shared-options.js'

export interface FederationTermOptions {
  readonly carry?: readonly string[]
  readonly except?: readonly string[]
  readonly after?: string
  readonly need?: string
}

export function addTermOptions(command: Command): Command {
  return command
    .option(
      '--carry <prefix[=prefix]>',
      'paths whose changes are imported, as FROM or FROM=TO; repeatable',
      gather,
    )
    .option(
      '--except <glob>',
      'paths under TO that differ by region, and are left out; repeatable',
      gather,
    )
    .option(
      '--after <duration>',
      'how long a change must be active in its source first (default: 0s)',
    )
    .option(
      '--need <count>',
      'how many people of the source must have approved a change (default: 2)',
    )
}

/** What the options do not say stays as it is in `before`. */
export function termsIn(options: FederationTermOptions, before?: FollowTerms): FollowTerms {
  const { after = before?.after ?? '0s', need: count = String(before?.need ?? 2) } = options
  const need = Number(count)
  if (!Number.isSafeInteger(need) || need < 1)
    throw usage('--need must be a whole number above 0.', 'Write --need 2.')
  if (parseDuration(after) === null)
    throw usage('--after is no duration.', 'Write it like --after 24h.')
  const prefixes = options.carry?.map(prefixesIn) ?? before?.carry
  if (prefixes === undefined)
    throw usage('--carry is missing.', 'Name the paths to import, like --carry /prod/shop/.')
  const stray = options.except?.find((glob) => !prefixes.some(({ to }) => glob.startsWith(to)))
  if (stray !== undefined) {
    throw badInput(
      `--except ${stray} is under no prefix that is carried.`,
      'Name the path as the following cluster has it.',
    )
  }
  const globs = new Set(options.except ?? before?.carry.flatMap(({ except = [] }) => except))
  const carry = prefixes.map(({ from, to }) => {
    const except = [...globs].filter((glob) => glob.startsWith(to))
    return { from, to, ...(except.length > 0 && { except }) }
  })
  return { carry, after, need }
}

function prefixesIn(text: string): FollowTerms['carry'][number] {
  const [from = '', to = from, ...more] = text.split('=')
  if (from.endsWith('/') && to.endsWith('/') && more.length === 0) return { from, to }
  throw badInput(
    `"${text}" is not a path prefix that ends with "/".`,
    'Write it like /prod/payments/=/prod/payments/.',
  )
}

export function warnOfDrill(output: Output, { restores }: ClusterDirectory): void {
  if (!restores.some(isDrillName)) return
  output.warn(
    'this describes a restore drill. A cluster that follows it takes what is approved in the drill',
  )
}
