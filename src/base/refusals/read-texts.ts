/**
 * The only code that reads a refusal's sentence. A recorded refusal can never get a finer code or another detail, because
 * both are hashed into the log. But its text is frozen too, so its row in the tables beside this file identifies it.
 */
import type { ErrorDetails, Refusal } from '../errors.js'
import { placeholder } from './define-texts.js'

type Fields = Readonly<Partial<Record<string, string>>>

const hash = '[0-9a-f]{32,64}'

/** What a placeholder stands for, by its name. Any other is one word. */
const patterns: Readonly<Record<string, string>> = {
  id: hash,
  ourId: hash,
  ids: `${hash}(?:, ${hash})*`,
  list: '.+',
  at: '.+',
  text: '.+',
  why: '.+',
  rest: '.*',
}

export const holdsHashes = (name: string): boolean => patterns[name]?.startsWith(hash) === true

/** Patterns are compiled on first use, because compiling all of them would cost each command 5 ms. */
const compiled = new Map<string, RegExp>()

/** Returns the values of the placeholders, or undefined if the message was not made from this template. */
export function readText(template: string, message: string): Fields | undefined {
  if (!template.split(/\{\w+\}/).every((words) => message.includes(words))) return undefined
  const pattern = compiled.get(template) ?? patternOf(template)
  compiled.set(template, pattern)
  const found = pattern.exec(message)
  return found === null ? undefined : { ...found.groups }
}

export const isText = (template: string, message: string): boolean =>
  readText(template, message) !== undefined

function patternOf(template: string): RegExp {
  const source = template
    .replace(/[.*+?^$()|[\]\\]/g, '\\$&')
    .replace(placeholder, (_, name: string) => `(?<${name}>${patterns[name] ?? '\\S+'})`)
  return new RegExp(`^${source}$`)
}

/** Returns the field that has this fault, if the message says so. The empty name is the document itself. */
export function fieldWithFault(template: string, message: string): string | undefined {
  return readText(`{rest} ${template}`, message)?.['rest']
}

/** Returns the message with another name for the field that it begins with. Undefined unless `names` has that field. */
export function renameField(
  { message, details }: Refusal,
  names: Readonly<Record<string, string>>,
): string | undefined {
  for (const [field, name] of Object.entries(names)) {
    if (details?.['field'] === field && message.startsWith(`${field} `))
      return name + message.slice(field.length)
  }
  return undefined
}

interface MissingApprovals {
  readonly byGroup: ReadonlyMap<string, number>
  /** How many are missing from the cluster's minimum, which anybody who may approve can give. */
  readonly least: number
}

/** Reads what `missingApprovalsText` of the state machine writes. */
export function readMissingApprovals(message: string): MissingApprovals | undefined {
  const parts = /^Missing: (.+)\.$/.exec(message)?.[1]?.split('; ')
  if (parts === undefined) return undefined
  // One approval counts for every rule that requires its group.
  const byGroup = new Map<string, number>()
  let least = 0
  for (const part of parts) {
    const [, count, group] = /^(\d+) of (\S+) \(\S+\)$/.exec(part) ?? []
    const minimum = /^(\d+) more for the floor of \d+$/.exec(part)?.[1]
    if (count !== undefined && group !== undefined) {
      byGroup.set(group, Math.max(Number(count), byGroup.get(group) ?? 0))
    } else if (minimum !== undefined) least = Number(minimum)
    else return undefined
  }
  return { byGroup, least }
}

/**
 * Reports whether a change has no receipt for a reader, because it also writes a path that the reader may not read.
 * Nodes begin the `finding` of UNPROVEN with the code of its cause.
 */
export function isReceiptRestricted({ details }: { readonly details: ErrorDetails }): boolean {
  return /^(TOKEN_NEEDED|NOT_A_READER):/.test(String(details['finding']))
}
