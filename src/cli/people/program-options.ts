/** The options with which `person add` and `invite` describe a pipeline, an AI agent or a service. */
import type { Command } from 'commander'
import type { Person, PersonKind } from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { usage } from '../../base/failures.js'
import { countOption, gather } from '../shared-options.js'

export interface ProgramOptions {
  readonly kind?: string
  readonly sponsor?: string
  readonly scope?: readonly string[]
  readonly quotaOpen?: number
  readonly quotaPerDay?: number
}

export function addProgramOptions(command: Command): Command {
  return command
    .option('--kind <kind>', 'human (default), agent (a pipeline or an AI agent) or service')
    .option('--sponsor <person>', 'for a pipeline or AI agent: the human who is responsible for it')
    .option(
      '--scope <glob>',
      'for a pipeline or AI agent: paths that it may propose changes to; repeatable',
      gather,
    )
    .option(
      '--quota-open <count>',
      'for a pipeline or AI agent: maximum number of open changes',
      countOption,
    )
    .option(
      '--quota-per-day <count>',
      'for a pipeline or AI agent: maximum number of changes per day',
      countOption,
    )
}

export function kindIn({ kind }: ProgramOptions): PersonKind | undefined {
  if (kind === undefined || kind === 'human' || kind === 'agent' || kind === 'service') return kind
  throw usage(`"${kind}" is not a valid kind. Use human, agent or service.`)
}

/** Returns only the fields that were given. */
export function agentFieldsIn(
  options: ProgramOptions,
): Pick<Person, 'sponsor' | 'scope' | 'quota'> {
  const { sponsor, scope, quotaOpen: open, quotaPerDay: perDay } = options
  if ((open === undefined) !== (perDay === undefined)) {
    throw usage('Use --quota-open and --quota-per-day together.')
  }
  return definedFields({
    sponsor,
    scope: scope && [...new Set(scope)].sort(),
    quota: open === undefined || perDay === undefined ? undefined : { open, perDay },
  })
}

export function refuseWithoutSponsor({ kind, sponsor }: Pick<Person, 'kind' | 'sponsor'>): void {
  if (kind !== 'agent' || sponsor !== undefined) return
  throw usage(
    'A pipeline or AI agent needs a sponsor: a human who is responsible for it.',
    'Add --sponsor <person>.',
  )
}
