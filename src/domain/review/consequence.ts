/**
 * Predicts the effect of a signature before it is given. It runs the nodes' quorum and veto code on the rules of the
 * change, with that signature added.
 */
import {
  clockPath,
  durationMs,
  evaluateQuorum,
  isSystemPath,
  isVetoed,
  lengthInWords,
  quorumOfForm,
  isGlobal,
  linesOfApprovals,
  ratifyWithinMs,
  type EffectiveRule,
  type Group,
  type Id,
  type Line,
  type Quorum,
} from '../../core/approval/index.js'
import { groupedBy } from '../../base/grouped-by.js'
import { maxOf } from '../../base/lists.js'
import { onlyAlarms, staysForSecretText } from '../rollbacks/index.js'
import { keepsRunningText } from '../deployments/words/index.js'
import type { Refusal } from '../../base/errors.js'
import { counted } from '../../base/wording.js'
import {
  lackingText,
  lacksApprovals,
  meaningOf,
  obstacleText,
  rejectersOf,
  switchBackText,
  type ChangeAction,
  type ChangeContext,
} from '../changes/index.js'
import { escapeLine, type TimeText } from '../wording/index.js'
import { stageText, waiverText } from '../rollouts/words/index.js'

export interface Consequence {
  /**
   * `recorded`: the state does not change. `approves`: the change gets its last approval and then waits.
   * `may-activate`: the same, but it waits only if it weakens a rule. `reopens`: the change loses its quorum.
   * `ratifies`, `rolls-back`, `pauses`, `resumes`: this is the last signature needed for that.
   */
  readonly effect:
    | 'recorded'
    | 'approves'
    | 'may-activate'
    | 'activates'
    | 'reopens'
    | 'closes'
    | 'ratifies'
    | 'rolls-back'
    | 'pauses'
    | 'resumes'
  /** Sentences, the most important first. Safe to print. */
  readonly text: string
  /** The obstacles that remain after the last approval, to show after `text`. */
  readonly waitsFor?: string
}

interface Signing extends ChangeContext {
  readonly person: Id
  readonly timeText: TimeText
}

/** Predicts the effect of an action that `possibleActions` offers to this person. */
export function consequenceOf(
  action: ChangeAction,
  context: ChangeContext,
  person: Id,
  timeText: TimeText,
): Consequence {
  const asked = { ...context, person, timeText }
  const meaning = meaningOf(action, context.change)
  switch (meaning) {
    case 'end':
      return ofEnding(asked)
    case 'suspend':
      return consequence('pauses', suspensionText)
    case 'approve':
      return ofApproval(asked)
    case 'reject':
      return ofRejection(asked)
    case 'revoke':
      return withoutApproval(asked, 'Your approval no longer counts.')
    case 'withdraw':
      return ofWithdrawal(asked)
    case 'activate':
      return consequence('activates', activation(asked))
    case 'ratify':
      return ofRatification(asked)
    case 'rollback':
      return ofRollback(asked)
    case 'pause':
    case 'resume':
      return ofSteering(asked, meaning)
    case 'waive':
      return ofWaiver(asked)
  }
}

function ofApproval(asked: Signing): Consequence {
  const { change, opened, person } = asked
  const { floor: minimum, blocked, seats: required } = change.explanation
  if (change.state === 'APPROVED') {
    return consequence(
      'recorded',
      'The change has all its approvals already. Yours is only recorded.',
    )
  }
  const rules = change.kind === 'emergency' ? rulesOfEmergency(asked, required) : change.rules
  const quorum = quorumOf(asked, rules, [...minimum.by, person], minimum.need)
  const lacksReport = change.tier !== 'none' && change.riskDigest === 'none'
  const again =
    lacksReport && blocked.some((one) => one.code === 'NOT_APPROVED' && !lacksApprovals(one))
      ? ['If a risk report arrives, you have to approve again.']
      : []
  if (!quorum.reached) {
    return consequence(
      'recorded',
      `Nothing takes effect yet. After yours, the change ${needs(quorum)}.`,
      again,
    )
  }
  const last = 'Yours is the last approval needed.'
  // The forecast's warning says why, and what to do.
  if (change.timing?.refusal !== undefined) {
    return consequence(
      'approves',
      last,
      'As things stand, the change then expires without taking effect.',
    )
  }
  const obstacles = blocked.filter((one) => !lacksApprovals(one))
  const why = [...obstacles.map((one) => waitText(one, asked)), ...again]
  const isManual = opened.body.activate === 'manual'
  if (isManual || obstacles.length > 0) {
    const when = isManual
      ? 'only when somebody activates it'
      : 'by itself as soon as nothing blocks it'
    const result = consequence('approves', last, `The change takes effect ${when}.`)
    return why.length === 0 ? result : { ...result, waitsFor: why.join(' ') }
  }
  const delayMs = weakeningDelayMs(asked)
  if (delayMs === 0) return consequence('activates', last, activation(asked))
  const delayed = `If it weakens a rule, it takes effect by itself after ${lengthInWords(delayMs)}.`
  return consequence(
    'may-activate',
    last,
    'The change takes effect at once, unless it is delayed.',
    delayed,
  )
}

/**
 * Returns the delay that applies if the change weakens a rule. Only a node, with all documents, can tell if it does.
 */
function weakeningDelayMs({ change: { rules, paths } }: Signing): number {
  if (!paths.some(isSystemPath) || paths.includes(clockPath)) return 0
  return maxOf([0, ...rules.map(({ rule }) => durationMs(rule.weakeningDelay ?? '0s'))])
}

function waitText(obstacle: Refusal, { timeText }: Signing): string {
  const until = obstacle.details?.['next']
  const text = obstacleText(obstacle)
  return typeof until === 'number' ? `${text.replace(/\.$/, '')} (until ${timeText(until)}).` : text
}

function activation({ change, opened: { body } }: Signing): readonly string[] {
  const [first] = body.stages ?? []
  const whom = first === undefined ? '' : `, first for ${stageText(first)}`
  const now = `The change takes effect at once${whom}.`
  if (body.kind !== 'emergency') return [now]
  if (change.wayBack?.why === 'secret') return [now, staysForSecretText]
  const within = lengthInWords(ratifyWithinMs(change.rules))
  return [now, `It is rolled back unless it is ratified within ${within}.`]
}

function ofRejection(asked: Signing): Consequence {
  const { change, person } = asked
  const { rules, explanation } = change
  if (explanation.hasNoVeto === person) {
    return consequence(
      'recorded',
      'This does not stop the change.',
      'It takes away your own rights, so you have no veto.',
    )
  }
  const rejecters = [...rejectersOf(change), person]
  if (isVetoed(rules, governedOf(asked), rejecters)) {
    return consequence('closes', 'Your rejection is a veto. It closes the change for everybody.')
  }
  const vetoes = rules.flatMap(({ rule }) => rule.veto ?? [])
  const why =
    vetoes.length === 0
      ? 'Its policy has no veto.'
      : `A veto needs ${lacking(asked, vetoes, rejecters, 'rejection')}.`
  const instead = explanation.mayWithdraw.includes(person) ? ['To stop it, withdraw it.'] : []
  const stays = 'This does not stop the change.'
  if (explanation.floor.by.includes(person)) {
    const { effect, text } = withoutApproval(asked, 'It replaces your approval.')
    return consequence(effect, stays, why, text, instead)
  }
  const goesOn =
    change.state === 'APPROVED'
      ? 'It has all its approvals and can still take effect.'
      : 'Others can still approve it.'
  return consequence('recorded', stays, why, goesOn, instead)
}

function withoutApproval(asked: Signing, first: string): Consequence {
  const { rules, state, explanation } = asked.change
  const others = explanation.floor.by.filter((other) => other !== asked.person)
  const quorum = quorumOf(asked, rules, others, explanation.floor.need)
  if (quorum.reached) {
    return consequence(
      'recorded',
      first,
      'The change still has enough approvals and can take effect.',
    )
  }
  return consequence(
    state === 'APPROVED' ? 'reopens' : 'recorded',
    first,
    `The change then ${needs(quorum)}.`,
  )
}

function ofWithdrawal({ change, person }: Signing): Consequence {
  const { author, explanation } = change
  const { have } = explanation.floor
  return consequence(
    'closes',
    author === person
      ? 'This closes your change.'
      : `This closes somebody else's change: ${escapeLine(author)} proposed it.`,
    have === 0 ? [] : [have === 1 ? 'Its approval is lost.' : `Its ${have} approvals are lost.`],
    'It cannot be reopened, only proposed again.',
  )
}

export const suspensionText =
  'Nobody can use this standing approval until its quorum renews it. Values that were set under it stay.'

export const earlyEndText =
  'The earlier values return at once, except where a later change has written.'

function ofEnding({ change }: Signing): Consequence {
  const needsOthers = change.rules.some(
    ({ rule }) =>
      rule.rollback?.plan === 'inverse' && rule.rollback.by.every(({ count }) => count > 1),
  )
  const others = 'Unless a standing approval names you, that takes as many people as a rollback.'
  return consequence(
    'rolls-back',
    'This ends the change early.',
    earlyEndText,
    needsOthers ? others : [],
  )
}

function ofRatification(asked: Signing): Consequence {
  const { change, person, timeText } = asked
  const {
    floor: minimum = { by: [], need: 0 },
    seats: required = [],
    state,
    until,
  } = change.review ?? {}
  const quorum = quorumOf(
    asked,
    rulesOfEmergency(asked, required),
    [...minimum.by, person],
    minimum.need,
  )
  if (quorum.reached) {
    return consequence(
      'ratifies',
      'Yours is the last ratification needed. The change stays in effect.',
    )
  }
  const deadline =
    state === 'open' && until !== undefined && !onlyAlarms(change.review)
      ? [`Otherwise it is rolled back at ${timeText(until)}.`]
      : []
  return consequence(
    'recorded',
    `After yours, the change ${needs(quorum, 'ratification')}.`,
    deadline,
  )
}

function ofRollback(asked: Signing): Consequence {
  const { steps = [], stays = [], suspends, asked: others = [] } = asked.change.wayBack ?? {}
  const missing = lackingForGrant(asked, others)
  if (missing !== null)
    return consequence('recorded', `Nothing changes yet. The rollback needs ${missing}.`)
  return consequence(
    'rolls-back',
    `This rolls back ${counted(steps.length, 'value')} at once, without further approvals.`,
    stays.length === 0 ? [] : [`It does not restore ${stays.map(escapeLine).join(', ')}.`],
    suspends === undefined
      ? []
      : [`It suspends these standing approvals: ${suspends.map(escapeLine).join(', ')}.`],
    suspends === undefined || asked.change.standing === undefined ? [] : [switchBackText],
    [keepsRunningText(asked.change.paths) ?? []].flat(),
  )
}

function ofSteering(asked: Signing, action: 'pause' | 'resume'): Consequence {
  const missing = lackingForGrant(asked, asked.change.rollout?.asked ?? [])
  if (missing !== null)
    return consequence('recorded', `Nothing changes yet. To ${action} it takes ${missing}.`)
  return action === 'pause'
    ? consequence('pauses', 'No further stage begins. Replicas that have the change keep it.')
    : consequence('resumes', 'The rollout goes on by itself, stage by stage.')
}

function ofWaiver(asked: Signing): Consequence {
  const { change, person } = asked
  const { by = [], need = 0 } = change.waiver?.floor ?? {}
  const quorum = quorumOf(asked, change.rules, [...by, person], need)
  return quorum.reached
    ? consequence('resumes', waiverText(change), 'Yours is the last signature needed.')
    : consequence(
        'recorded',
        waiverText(change),
        `After yours, that ${needs(quorum, 'signature')}.`,
      )
}

/** Describes the requests still needed to satisfy one quorum of each rule. Null if this person's is the last. */
function lackingForGrant(asked: Signing, others: readonly Id[]): string | null {
  const askers = [...others, asked.person]
  const open = (asked.change.wayBack?.by ?? []).filter(({ lines }) =>
    lines.every((line) => shortOf(asked, line, askers) > 0),
  )
  if (open.length === 0) return null
  return open.map(({ lines }) => lacking(asked, lines, askers, 'request')).join(', and ')
}

/** Describes alternative quorums, any one of which is enough: `1 more request from oncall or 2 from leads`. */
function lacking(
  asked: Signing,
  lines: readonly Line[],
  people: readonly Id[],
  noun: string,
): string {
  const texts = lines.map((line) => {
    const count = shortOf(asked, line, people)
    return `${counted(count, count < line.count ? `more ${noun}` : noun)} from ${escapeLine(line.group)}`
  })
  return [...new Set(texts)].join(' or ')
}

function shortOf(asked: Signing, { count, group }: Line, people: readonly Id[]): number {
  const { members } = governedOf(asked).group(group)
  return count - members.filter((member) => people.includes(member)).length
}

/** An emergency can need the approvals of ordinary rules too. The view has those only as required approvals. */
function rulesOfEmergency(
  { change }: Signing,
  required: Quorum['seats'],
): readonly EffectiveRule[] {
  const byRule = groupedBy(required, ({ policy, rule }) => `${policy}/${rule}`)
  const own = new Set(change.rules.map(({ policy, rule }) => `${policy}/${rule.id}`))
  const isOnce = isGlobal(change.rules) && [...byRule.keys()].every((name) => own.has(name))
  return [...byRule].map(([name, approvals]) => {
    const [policy = '', id = ''] = name.split('/')
    const need = linesOfApprovals(approvals)
    return { policy, rule: { id, paths: [], need, ...(isOnce && { distinct: 'global' }) } }
  })
}

function quorumOf(
  asked: Signing,
  rules: readonly EffectiveRule[],
  approvers: readonly Id[],
  approversMin: number,
): Quorum {
  const tier = asked.change.tier === 'none' ? 'low' : asked.change.tier
  const quorum = evaluateQuorum({
    rules,
    tier,
    governed: governedOf(asked),
    approvers,
    approversMin,
  })
  // A choice is active without approvals, so every other use of a standing approval is that of a form.
  const isOfForm =
    asked.opened.body.standing !== undefined && asked.change.activation?.counted.length !== 0
  return isOfForm ? quorumOfForm(quorum, rules, tier) : quorum
}

function governedOf({ groups }: ChangeContext): { group(name: Id): Group } {
  const members = new Map(Object.entries(groups))
  return { group: (name) => ({ name, purpose: '', members: members.get(name) ?? [] }) }
}

function needs(quorum: Quorum, noun?: string): string {
  return `needs ${lackingText(quorum, noun)}`
}

function consequence(
  effect: Consequence['effect'],
  ...sentences: readonly (string | readonly string[])[]
): Consequence {
  return { effect, text: sentences.flat().join(' ') }
}
