/**
 * Ensures that no argument is silently ignored. By default Commander keeps only the last of a repeated option, accepts
 * a parent's options that the subcommand never reads, and parses a global option where a value was expected.
 */
import type { Command, Option } from 'commander'
import { usage } from '../base/failures.js'
import { gather } from './shared-options.js'

/** Call this after the command's options are defined. Repeating the same value is allowed. */
export function refuseRepeatedOptions(command: Command): void {
  for (const option of command.options) {
    if (option.isBoolean() || option.negate || isRepeatable(option)) continue
    const values = new Set<unknown>()
    command.on(`option:${option.name()}`, (value: unknown) => {
      if (values.add(value).size === 1) return
      throw usage(`--${option.name()} is given twice, with different values. It takes only one.`)
    })
  }
}

function isRepeatable(option: Option): boolean {
  return option.variadic || option.parseArg === gather
}

/** Refuses `deployments revoke --limit 5`: the option belongs to `deployments`, which does not run. */
export function refuseOptionsOfParent(parent: Command): void {
  const given = parent.options.find(
    (option) => parent.getOptionValueSource(option.attributeName()) === 'cli',
  )
  if (given !== undefined) throw usage(`Unknown option '--${given.name()}'.`)
}

/** Refuses `--reason --yes --for x`, where Commander would consume `--yes` and use "--for" as the reason. */
export function refuseOptionAsValue(
  command: Command,
  program: Command,
  argv: readonly string[],
): void {
  for (const [at, word] of argv.entries()) {
    if (word === '--') return
    const next = argv[at + 1] ?? ''
    const needsValue = command.options.some(
      ({ long, short, required }) => required && [long, short].includes(word),
    )
    if (needsValue && program.options.some((option) => isTakenBy(option, next))) {
      throw usage(
        `${word} needs a value, and is followed by an option.`,
        `If the value begins with a dash, write ${word}=VALUE.`,
      )
    }
  }
}

function isTakenBy({ long, short, required }: Option, word: string): boolean {
  if (short !== undefined && word.startsWith(short)) return true
  return word === long || (required && word.startsWith(`${long ?? ''}=`))
}
