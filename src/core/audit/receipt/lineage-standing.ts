/**
 * Checks a use against the standing approval that a lineage has proven. Whether that was suspended, replaced or used up
 * is the word of the nodes.
 */
import type { EffectiveRule, Genesis } from '../../approval/documents/types.js'
import type { Governed } from '../../approval/governed.js'
import { isKeyAdmitted, whyNotEntitled } from '../../approval/rules/approvals.js'
import { checkOpened } from '../../approval/rules/author.js'
import { Effect } from '../../approval/rules/effect.js'
import { rulesDigest } from '../../approval/rules/effective.js'
import { isStepOn } from '../../approval/rules/flag-steps.js'
import { evaluateQuorum } from '../../approval/rules/quorum.js'
import {
  checkCovered,
  checkFormsAllowed,
  minimumForStanding,
  stepsFor,
} from '../../approval/rules/standing.js'
import type { ProposeBody } from '../../approval/types.js'
import type { ActivationFacts } from '../frozen/activation-leaf.js'
import {
  openedValue,
  Unproven,
  type DetachedValues,
  type LineageState,
  type SignedStanding,
} from './lineage-state.js'

interface UseInput {
  readonly rules: readonly EffectiveRule[]
  readonly governed: Governed
  readonly minimum: Genesis['floor']
  readonly isStep: boolean
}

/** Reports whether the use writes a listed share of a flag that people have approved. Which is the latest, the nodes say. */
export function isProvenStep(
  state: LineageState,
  { document }: SignedStanding,
  { ops }: ProposeBody,
  values: DetachedValues,
): boolean {
  const value = ops[0] && openedValue(ops[0], values)
  if (value === undefined) return false
  return stepsFor(document, ops).some((steps) =>
    state.basesAt(steps.path).some((base) => isStepOn(steps, base, value)),
  )
}

/** Checks all but the approval that a form needs. Throws {@link Unproven}. */
export function proveCovered(standing: SignedStanding, use: ProposeBody, input: UseInput): void {
  const { rules, governed, minimum, isStep } = input
  const { name, document } = standing
  const paths = use.ops.map(({ path }) => path)
  const refused =
    checkCovered(document, use, governed, { isStep }) ??
    checkOpened(rules, paths) ??
    (document.forms === undefined ? null : checkFormsAllowed(name, minimum, new Effect(paths)))
  if (refused !== null) throw new Unproven(refused.message.replace(/\.$/, ''))
  if (!hasQuorum(standing, input)) {
    throw new Unproven(
      `the approvers of the standing approval ${name} are no quorum for these paths`,
    )
  }
  // A choice takes effect when it is signed, and has no other signature.
  const key = governed.key(use.keyId)
  if (document.forms === undefined && !(key?.status === 'active' && key.uses.includes('propose'))) {
    throw new Unproven(`the key of ${use.person} may not propose`)
  }
}

function hasQuorum(
  { approvals, tier }: SignedStanding,
  { rules, governed, minimum }: UseInput,
): boolean {
  const approvers = approvals.flatMap(({ person, keyId }) => {
    const key = governed.key(keyId)
    if (key === undefined || !isKeyAdmitted(key, rules)) return []
    const signer = { person: governed.person(person), key: { key, acknowledged: true } }
    return whyNotEntitled(signer) === null ? [person] : []
  })
  const approversMin = minimumForStanding(minimum)
  return evaluateQuorum({ rules, tier, governed, approvers, approversMin }).reached
}

/** Checks that the log says of the use what the lineage proves. Throws {@link Unproven}. */
export function proveLoggedUse(
  { name, changeId, document }: SignedStanding,
  facts: ActivationFacts,
  rules: readonly EffectiveRule[],
): void {
  if (facts.standing !== changeId) {
    throw new Unproven(`the log names another version of the standing approval ${name}`)
  }
  if (facts.at >= document.until) throw new Unproven(`the standing approval ${name} had expired`)
  // Nobody signs the rules of a choice, so the nodes could otherwise invent one that grants a rollback.
  if (facts.rulesDigest !== rulesDigest(rules)) {
    throw new Unproven('the log names rules that no approved policy has')
  }
}
