/** Rewords the frozen texts of the state machine for people, by the tables of shown-texts.ts. */
import { placeholder } from '../../base/refusals/define-texts.js'
import { machineText } from '../../base/refusals/machine-texts.js'
import { holdsHashes, readMissingApprovals, readText } from '../../base/refusals/read-texts.js'
import {
  approvalWordings,
  fieldWordings,
  machineWordings,
  originWordings,
  ruleWordings,
  type Wordings,
} from './shown-texts.js'

/** The wordings of whole messages. The first row that matches counts, so the most general come last. */
export const rewordings: readonly Wordings[] = [
  ...originWordings.map(([text, shown]): Wordings => [machineText.originInvalid({ text }), shown]),
  ...machineWordings,
  ...approvalWordings,
  ...ruleWordings.map(([text, shown]): Wordings => [`rule {rule} ${text}`, `Rule {rule} ${shown}`]),
  ...fieldWordings.map(([text, shown]): Wordings => [`{at} ${text}`, `{at} ${shown}`]),
]

/** These limits bound the work that a message from a server can cause. */
const lengthMax = 16_384
const depthMax = 3

/** Returns a recorded message in plain words, and any other text unchanged. */
export function plainWords(message: string): string {
  return reworded(message, 0)
}

function reworded(message: string, depth: number): string {
  if (message.length > lengthMax || depth > depthMax) return message
  for (const [recorded, plain] of rewordings) {
    const fields = readText(recorded, message)
    if (fields === undefined) continue
    return plain.replace(placeholder, (_, name: string) => shown(name, fields[name] ?? '', depth))
  }
  return missingApprovals(message)
}

function shown(name: string, text: string, depth: number): string {
  if (name === 'why') return reworded(text, depth + 1)
  return holdsHashes(name) ? text.replace(/([0-9a-f]{8})[0-9a-f]+/g, '$1') : text
}

/** Rewords the message about missing approvals for display. Its recorded form cannot change. */
export function missingApprovals(message: string): string {
  const missing = readMissingApprovals(message)
  if (missing === undefined) return message
  const { byGroup, least } = missing
  const groups = [...byGroup].map(([group, count]) => ({ count, group }))
  const named = groups.reduce((sum, { count }) => sum + count, 0)
  const total = Math.max(named, least)
  const needs = `Needs ${total} more approval${total === 1 ? '' : 's'}`
  const [only] = groups
  if (only === undefined) return `${needs}, from anybody who may approve.`
  if (only.count === total) return `${needs} from ${only.group}.`
  const from = groups.map(({ count, group }) => `${count} from ${group}`)
  if (total > named) from.push(`${total - named} from anybody who may approve`)
  return `${needs}: ${from.join(', ')}.`
}
