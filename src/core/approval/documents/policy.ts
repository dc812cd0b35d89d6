/**
 * The policy decoder that the state machine uses. It also checks what the JSON Schema cannot express: glob syntax,
 * `from < to`, unique rule ids, and no group twice in a list. Checks that need other state (known groups, minimum
 * approvals, satisfiability) run later.
 */
import { refusal, type Refusal } from '../../../base/errors.js'
import { fieldText } from '../../../base/refusals/approval-texts.js'
import { measureDepth, valueDepthMax } from '../../signing/canonical-json.js'
import type { Json } from '../../signing/json.js'
import { features, predates } from '../bodies/features.js'
import { stage } from '../bodies/propose.js'
import { duration, durationMs } from '../forms/duration.js'
import { glob, isSystemPath } from '../forms/path.js'
import {
  by,
  choose,
  id,
  integer,
  invalid,
  itself,
  listOf,
  recordParts,
  note,
  object,
  oneOf,
  optional,
  required,
  uniqueListOf,
  within,
  type FormCheck,
  type FieldsOf,
} from '../forms/shape.js'
import { ticket } from '../forms/ticket.js'
import { zone } from '../forms/zone.js'
import { limits } from '../limits.js'
import { asksForStages } from '../rules/required-plan.js'
import { tightensPolicy } from '../rules/weakening.js'
import { checkShares } from '../stages.js'
import type { Stage } from '../types.js'
import { promotion, promotionOfAll } from './promote.js'
import type {
  Line,
  PolicyDocument,
  Rule,
  RuleCheck,
  RuleOrigin,
  RuleReports,
  RuleTier,
  Window,
} from './types.js'
import type { DocumentKind } from './document-kind.js'
import { dropsTrial } from '../rules/trials.js'

type DecodedPolicy =
  | { readonly kind: 'ok'; readonly policy: PolicyDocument }
  | { readonly kind: 'refused'; readonly refusal: Refusal }

/** Fails with BODY_INVALID and the field. Without `level`, every field that this build knows is accepted. */
export function decodePolicy(value: Json, level = Number.POSITIVE_INFINITY): DecodedPolicy {
  if (measureDepth(value) > valueDepthMax) {
    const message = `a policy is nested at most ${valueDepthMax} deep`
    return { kind: 'refused', refusal: refusal('VALUE_NOT_CANONICAL', message) }
  }
  const fault = documentAt(level)(value, '')
  if (fault !== null) return { kind: 'refused', refusal: fault }
  return { kind: 'ok', policy: value as unknown as PolicyDocument }
}

const names = uniqueListOf(id, itself, { min: 1, max: limits.namesMax })

const line = object<Line>({
  count: required(integer({ min: 1, max: limits.lineCountMax })),
  group: required(id),
})

const lines = uniqueListOf(line, by('group'), { min: 1, max: limits.linesMax })

const riskShape = (tier: FormCheck): FormCheck =>
  object<NonNullable<Rule['risk']>>({ medium: optional(tier), high: optional(tier) }, (risk, at) =>
    risk.medium === undefined && risk.high === undefined
      ? invalid(at, 'must name medium or high')
      : null,
  )

const days = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'] as const
const dayMs = 86_400_000

const windowFields = {
  days: required(uniqueListOf(oneOf(...days), itself, { min: 1, max: days.length })),
  from: required(duration),
  to: required(duration),
}

function checkWindow(one: Window, at: string): Refusal | null {
  if (durationMs(one.to) > dayMs) return invalid(within(at, 'to'), 'must be at most 24h')
  if (durationMs(one.from) < durationMs(one.to)) return null
  return invalid(at, fieldText.windowOrder)
}

const window = object<Omit<Window, 'zone'>>(windowFields, checkWindow)
const zonedWindow = object<Window>({ ...windowFields, zone: optional(zone) }, checkWindow)

const rollbackNone = object<{ readonly plan: 'none' }>({ plan: required(oneOf('none')) })
const rollbackInverse = object<Extract<Rule['rollback'], { readonly plan: 'inverse' }>>({
  plan: required(oneOf('inverse')),
  by: required(lines),
  freeze: optional(duration),
})

type Bake = NonNullable<Rule['bake']>
type RuleWithout<Later extends keyof Rule> = Omit<
  Rule,
  Later | 'stages' | 'promote' | 'secrets' | 'notSecret' | 'ticket' | 'notify'
>

const bakeFields = { for: required(duration), watch: optional(names) }

const ruleFields: FieldsOf<RuleWithout<'origins' | 'keys' | 'checks'>> = {
  id: required(id),
  note: optional(note(limits.noteCharactersMax)),
  kind: optional(oneOf('ordinary', 'rollback', 'emergency')),
  paths: required(uniqueListOf(glob, itself, { min: 1, max: limits.globsPerRuleMax })),
  propose: optional(
    object<NonNullable<Rule['propose']>>({
      groups: required(names),
      agents: optional(oneOf('never', 'sponsored')),
    }),
  ),
  need: optional(lines),
  veto: optional(lines),
  distinct: optional(oneOf('rule', 'global')),
  risk: optional(riskShape(object<{ readonly need: readonly Line[] }>({ need: required(lines) }))),
  windows: optional(listOf(window, { min: 1, max: limits.windowsMax })),
  open: optional(duration),
  use: optional(duration),
  weakeningDelay: optional(duration),
  bake: optional(object<Omit<Bake, 'reports' | 'overlap'>>(bakeFields)),
  rollback: optional(
    choose(
      { none: rollbackNone, inverse: rollbackInverse },
      (json) => (json['plan'] === 'none' ? 'none' : 'inverse'),
      'must be {plan: none} or {plan: inverse, by, freeze?}',
    ),
  ),
  ttl: optional(duration),
  ratify: optional(
    object<NonNullable<Rule['ratify']>>({
      need: required(lines),
      within: required(duration),
      else: required(oneOf('inverse')),
    }),
  ),
}

const emergencyNeeds = ['propose', 'need', 'ttl', 'ratify'] as const
const emergencyForbids = [
  ...(['open', 'use', 'risk', 'windows', 'weakeningDelay', 'origins'] as const),
]

const origin = object<RuleOrigin>({
  from: required(id),
  stood: required(duration),
  need: required(lines),
})

const origins = listOf(origin, { min: 1, max: limits.ruleOriginsMax })

const check = object<RuleCheck>({
  name: required(id),
  by: required(uniqueListOf(id, itself, { min: 1, max: limits.servicesPerCheckMax })),
})

const checks = uniqueListOf(check, by('name'), { min: 1, max: limits.checksPerRuleMax })

/** Refuses checks that no change would wait for, because their author would rely on them. */
function checkChecks(one: Rule, at: string): Refusal | null {
  if (one.checks === undefined) return null
  if ((one.kind ?? 'ordinary') !== 'ordinary') {
    return invalid(within(at, 'checks'), 'is for ordinary rules only')
  }
  if (!one.paths.every(isSystemPath)) return null
  return invalid(within(at, 'checks'), 'never applies under /sys/, and the rule has no other path')
}

const stageList = listOf(stage, { min: 2, max: limits.stagesMax })

const stages = recordParts(
  [['', stageList]],
  (value, at) => stageList(value, at) ?? checkShares(value as unknown as readonly Stage[], at),
)

const tier = object<RuleTier>({ need: optional(lines), stages: optional(stages) }, (one, at) =>
  (one.need ?? one.stages) === undefined ? invalid(at, 'must have need or stages') : null,
)

const reports = object<RuleReports>({
  from: required(names),
  relays: optional(names),
  applied: optional(integer({ min: 1, max: 100 })),
})

const bake = object<Bake>({
  ...bakeFields,
  reports: optional(reports),
  overlap: optional(oneOf('allow')),
})

/** Refuses stages and promotions that no change would wait for, because their author would rely on them. */
function checkRollout(one: Rule, at: string): Refusal | null {
  if (!asksForStages(one) && one.promote === undefined) return null
  const field = within(at, asksForStages(one) ? 'stages' : 'promote')
  if ((one.kind ?? 'ordinary') !== 'ordinary') return invalid(field, 'is for ordinary rules only')
  if (!one.paths.every(isSystemPath)) return null
  return invalid(field, 'never applies under /sys/, and the rule has no other path')
}

function checkRule(one: Rule, at: string): Refusal | null {
  if (one.kind !== 'emergency') {
    const extra = (['ttl', 'ratify'] as const).find((name) => one[name] !== undefined)
    return extra === undefined ? null : invalid(within(at, extra), 'is for emergency rules only')
  }
  const missing = emergencyNeeds.find((name) => one[name] === undefined)
  if (missing !== undefined) return invalid(within(at, missing), 'is missing in an emergency rule')
  const extra = emergencyForbids.find((name) => one[name] !== undefined)
  if (extra !== undefined) return invalid(within(at, extra), fieldText.notInEmergencyRule)
  if (one.propose?.agents !== 'sponsored') return null
  return invalid(within(at, 'propose.agents'), 'must be never in an emergency rule')
}

const policyShape = (rule: FormCheck): FormCheck =>
  object<PolicyDocument>({
    format: required(integer({ min: 1, max: 1 })),
    rules: required(uniqueListOf(rule, by('id'), { min: 1, max: limits.rulesPerPolicyMax })),
  })

const withOrigins = { ...ruleFields, origins: optional(origins) }

const withKeys = { ...withOrigins, keys: optional(oneOf('device-bound')) }

const withChecks = { ...withKeys, checks: optional(checks) }

const withStages = {
  ...withChecks,
  risk: optional(riskShape(tier)),
  bake: optional(bake),
  stages: optional(stages),
  promote: optional(promotionOfAll),
  secrets: optional(oneOf('sealed')),
  notSecret: optional(uniqueListOf(glob, itself, { min: 1, max: limits.globsPerRuleMax })),
}

const checkWholeRule = (one: Rule, at: string): Refusal | null =>
  checkRule(one, at) ?? checkChecks(one, at) ?? checkRollout(one, at)

const ticketPrefixes = uniqueListOf(ticket, itself, { min: 1, max: limits.ticketPrefixesMax })

const requiredTicket: FormCheck = (value, at) => {
  if (Array.isArray(value)) return ticketPrefixes(value, at)
  return value === 'required' ? null : invalid(at, 'must be "required" or a list of URL prefixes')
}

const withTickets = {
  ...withStages,
  windows: optional(listOf(zonedWindow, { min: 1, max: limits.windowsMax })),
  ticket: optional(requiredTicket),
  notify: optional(uniqueListOf(id, itself, { min: 1, max: limits.channelsPerRuleMax })),
}

export const policyDocument = policyShape(
  object<Rule>({ ...withTickets, promote: optional(promotion) }, checkWholeRule),
)
const policyWithoutExceptions = policyShape(object<Rule>(withTickets, checkWholeRule))
const policyWithoutTickets = policyShape(
  object<Omit<Rule, 'ticket' | 'notify'>>(withStages, checkWholeRule),
)
const policyWithoutStages = policyShape(
  object<RuleWithout<never>>(withChecks, (one, at) => checkRule(one, at) ?? checkChecks(one, at)),
)
const policyWithoutChecks = policyShape(object<RuleWithout<'checks'>>(withKeys, checkRule))
const policyWithoutKeys = policyShape(
  object<RuleWithout<'keys' | 'checks'>>(withOrigins, checkRule),
)
const policyWithoutOrigins = policyShape(
  object<RuleWithout<'origins' | 'keys' | 'checks'>>(ruleFields, checkRule),
)

function documentAt(level: number): FormCheck {
  return predates(level, 'provenPromotions') ? earlierDocumentAt(level) : policyDocument
}

/** Below its feature level a field is unknown, as it was to the builds of that level. */
function earlierDocumentAt(level: number): FormCheck {
  if (predates(level, 'federation')) return policyWithoutOrigins
  if (predates(level, 'authenticators')) return policyWithoutKeys
  if (predates(level, 'checks')) return policyWithoutChecks
  if (predates(level, 'requiredStages')) return policyWithoutStages
  if (predates(level, 'tickets')) return policyWithoutTickets
  return policyWithoutExceptions
}

export const policyRow: DocumentKind<PolicyDocument | 'deleted'> = {
  path: '/sys/policies/',
  change: 'policy',
  level: features.basics,
  check: (level) => (value) => {
    const decoded = decodePolicy(value, level)
    return decoded.kind === 'ok' ? null : decoded.refusal
  },
  mayDelete: true,
  mayFollow: (after, name, { before }) =>
    after === 'deleted' && before.policy(name) === undefined
      ? invalid(`/sys/policies/${name}`, 'does not exist')
      : null,
  weakens: (written, name, { before, deadlines, featureLevel }) => {
    const old = before.policy(name) ?? noRules
    const after = written === 'deleted' ? noRules : written
    const people = { featureLevel, person: (id: string) => before.person(id) }
    return !tightensPolicy(old, after, deadlines) || dropsTrial(people, old.rules, after.rules)
  },
}

const noRules = { rules: [] }
