/** A use of a standing approval sets only what a quorum has signed, and that quorum must still be one today. */
import { pathsOf, spellsOut, standingFolder, standingIn } from './choices.js'
import { checkConditions, hasStages, hasTicket, isWindowOpen, passesChecks } from './conditions.js'
import { rulesOver, type Touch } from './effect.js'
import { checkStep } from './flag-steps.js'
import type { Government } from './government.js'
import type { Approval, Case } from './ledger.js'
import { approvals, checkQuorum, checkQuorumOfForm } from './quorum.js'
import { skipsStages } from './skipping.js'
import { checkNotSuspended } from './suspension.js'
import { isLayout, isSetting, isSystem, matches, ms } from './terms.js'
import type { Objections, Standing } from './terms.js'

const touchesAt = (paths: readonly string[]): readonly Touch[] =>
  paths.map((path) => ({ path, felt: path }))

/** The change that puts a standing approval needs the quorum of its paths, besides that of /sys/. */
export function* grantStanding(it: Case): Objections {
  const { ledger, government, change, written } = it
  const terms = standingIn(written)
  if (terms === undefined) return
  const touches = [...it.touches, ...touchesAt(pathsOf(terms))]
  for (const [, why] of checkQuorum({ ...it, touches }, 'approve'))
    yield ['standing approval without the quorum of its paths', why]
  if (terms.until > ledger.now + ms('90d')) yield ['standing approval too long', 'over 90 days']
  if (Object.keys(written).length > 1 || change.proposal.kind !== 'policy')
    yield ['standing approval inside another change', Object.keys(written).join()]
  yield* checkReach(it, terms, pathsOf(terms))
  const signatures = [
    ...approvals(it, rulesOver(government, 'config', touches)),
    ...change.signatures.filter(({ word }) => word === 'risk' || word === 'check'),
  ]
  change.grants = {
    terms,
    signed: { ...change, signatures: signatures.map((one) => ({ ...one })) },
    under: government,
    usedAt: [],
  }
}

/** No use changes who may do what, so none makes another one possible. */
function* checkReach(
  { ledger, government }: Case,
  { choices }: Standing,
  paths: readonly string[],
): Objections {
  for (const path of paths) {
    const content = ledger.writes.get(path)?.content
    const barred = {
      'the rules': isSystem(path),
      'a deployment': choices !== undefined && !isSystem(path) && !isSetting(path),
      'a layout': isLayout(path),
      'a secret': content ? 'sealed' in content : false,
      'a one-way path': government.isOneWay(path),
      'a closed path': !government
        .rules('ordinary')
        .some((rule) => rule.propose && matches(rule.paths, path)),
    }
    for (const [what, isBarred] of Object.entries(barred))
      if (isBarred) yield [`standing approval reaches ${what}`, path]
  }
}

export function isNamed(government: Government, { people, groups }: Standing, id: string): boolean {
  const { kind, status } = government.one('people', id) ?? {}
  if (status !== 'active' || kind === 'service') return false
  return people.includes(id) || (kind === 'human' && government.isIn(id, groups))
}

export function* use(it: Case): Objections {
  const { ledger, change } = it
  const path = standingFolder + (change.proposal.standing ?? '')
  const approval = ledger.writes.get(path)?.restsOn?.grants
  if (approval === undefined) {
    yield ['use without a standing approval', path]
    return
  }
  yield* checkTerms(it, approval)
  yield* checkStep(it, approval.terms)
  yield* checkReach(it, approval.terms, Object.keys(it.written))
  yield* checkNotSuspended(it, approval)
  for (const touches of [it.touches, touchesAt([path])]) {
    for (const [, why] of checkQuorum({ ...asOfToday(it, approval), touches }, 'approve'))
      yield ['use without the quorum of today', why]
  }
  yield* approval.terms.choices ? checkChoice(it, approval) : checkForm(it, approval.terms)
  approval.usedAt.push(ledger.now)
  change.uses = approval
}

/** The signatures of the standing approval, as if they had been given under the rules of this moment. */
function asOfToday(it: Case, { signed }: Approval): Case {
  const signatures = signed.signatures.map((one) => ({ ...one, under: it.government }))
  return { ...it, change: { ...signed, signatures } }
}

function* checkTerms(it: Case, { terms, usedAt }: Approval): Objections {
  const { ledger, government, change, written } = it
  const { by, kind, lasts, plan, rollback, origin } = change.proposal
  const paths = Object.keys(written)
  const dayOf = (time: number): number => Math.floor(time / ms('1d'))
  const broken = {
    'of a value that nobody signed': !spellsOut(terms, written),
    'with terms of its own': kind !== 'config' || (plan ?? rollback ?? origin) !== undefined,
    'by somebody who is not named': !isNamed(government, terms, by),
    'out of scope': !government.isInScope(by, paths),
    'of a restricted path': !paths.every((path) => government.mayRead(by, path)),
    'after the expiry': ledger.now >= terms.until,
    'over 90 days before the expiry': terms.until > ledger.now + ms('90d'),
    'once too often': usedAt.filter((at) => dayOf(at) === dayOf(ledger.now)).length >= terms.perDay,
    'for too long':
      terms.lasts !== undefined && (lasts === undefined || ms(lasts) > ms(terms.lasts)),
  }
  for (const [how, isBroken] of Object.entries(broken))
    if (isBroken) yield [`use ${how}`, `${by} sets ${JSON.stringify(written)}`]
}

/** The ticket, the checks and the risk tier of a choice are those of its standing approval. */
function* checkChoice(it: Case, { terms, signed, under }: Approval): Objections {
  const { ledger, government, change, touches } = it
  const { schedule, dependsOn, activate } = change.proposal
  if (!government.excuses('one person chooses')) yield ['below the minimum', 'nobody has approved']
  if ((schedule ?? dependsOn) !== undefined || activate === 'manual' || change.openSince)
    yield ['choice waits', 'it must take effect at once, or not at all']
  for (const rule of rulesOver(government, 'config', touches)) {
    const holds = {
      window: isWindowOpen(rule, ledger.now),
      ticket: hasTicket(rule, signed),
      check: passesChecks({ ...it, change: signed, government: under }, rule),
      promotion: rule.promote === undefined || government.excuses('a choice skips promotion'),
      stages:
        hasStages(rule, { ...change, signatures: signed.signatures }) ||
        (terms.stages === 'none' ? government.excuses('a choice skips stages') : skipsStages(it)),
    }
    for (const [name, isMet] of Object.entries(holds))
      if (!isMet) yield [`${name} passed by a choice`, `rule ${rule.id} forbids it`]
  }
}

/** Nobody has signed the value of a form in advance, so a human must approve it. */
function* checkForm(it: Case, { people, groups }: Standing): Objections {
  const { ledger, government, touches } = it
  const { lowRisk, lowRiskPipelines } = ledger.minimum
  yield* checkConditions(it)
  if (lowRiskPipelines !== 'allow' || !touches.every(({ path }) => matches(lowRisk, path)))
    yield ['form that genesis does not allow', touches.map(({ path }) => path).join()]
  if (groups.length > 0 || people.some((id) => government.isHuman(id)))
    yield ['form for a human', [...people, ...groups].join()]
  yield* checkQuorumOfForm(it)
}
