/** Below its feature level a field is refused as unknown, as the builds of that time did. This names the level. */
import { features, hasFeature, type Feature } from '../../../core/approval/index.js'
import type { Refusal } from '../../../base/errors.js'
import { formText } from '../../../base/refusals/approval-texts.js'
import { fieldWithFault } from '../../../base/refusals/read-texts.js'
import type { Command } from '../../../core/state-machine/commands.js'

/** For each feature: what needs it, and how the names of its fields end. */
const laterFields: readonly (readonly [Feature, string, readonly string[]])[] = [
  [
    'authenticators',
    'Passkeys, security keys and rules with `keys`',
    ['.authenticator', '].algorithm', '].keys'],
  ],
  ['checks', 'Checks and their keys', ['].checks']],
  [
    'requiredStages',
    'Rules with `stages`, `promote`, `bake.reports` or `bake.overlap`',
    ['].stages', 'medium.stages', 'high.stages', '].promote', 'bake.reports', 'bake.overlap'],
  ],
  ['sealedSecrets', 'Rules with `secrets` or `notSecret`', ['].secrets', '].notSecret']],
  ['tickets', 'Rules with `ticket` or `notify`', ['].ticket', '].notify']],
  ['zones', 'Windows with daylight saving time', ['].zone']],
  ['provenPromotions', 'Rules with `promote.except`', ['promote.except']],
]

/** Returns null unless a higher feature level would know what was refused. */
export function withNeededLevel(level: number, command: Command, refusal: Refusal): Refusal | null {
  if (refusal.code !== 'BODY_INVALID') return null
  const unknown = fieldWithFault(formText.unknownField, refusal.message) ?? ''
  const found = laterFields.find(
    ([feature, , fields]) =>
      !hasFeature(level, feature) &&
      (fields.some((field) => unknown.endsWith(field)) ||
        (feature === 'checks' && addsKeyForChecks(command, refusal))),
  )
  if (found === undefined) return null
  const [feature, what] = found
  const next = `Upgrade all nodes and edges, then propose /sys/cluster/featureLevel=${features[feature]}.`
  return {
    ...refusal,
    message: `${what} need feature level ${features[feature]}. This cluster is at level ${level}.`,
    details: { ...refusal.details, next },
  }
}

function addsKeyForChecks(command: Command, { message }: Refusal): boolean {
  const field = fieldWithFault(formText.templates.notOneOf, message) ?? ''
  if (command.kind !== 'submit' || !/uses\[\d\]$/.test(field)) return false
  return new TextDecoder().decode(command.envelope.body).includes('"uses":["check"]')
}
