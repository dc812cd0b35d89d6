/** What must hold, besides the quorum, when a change takes effect or reaches more readers. */
import { guards, routeTo, rulesOver, type Touch } from './effect.js'
import { hasStagesLeft, isRollingOut, isUnratified } from './ledger.js'
import type { Case, Change, Ledger, Signature } from './ledger.js'
import { decisions, checkQuorum, tiersOf } from './quorum.js'
import { isSame, isSetting, matches, ms } from './terms.js'
import type { Objections, Rule, RuleKind, Stages } from './terms.js'

/** The second property: nothing changes under a freeze that stops its kind. */
export function* checkFreezes(it: Case, kind: RuleKind, route?: string): Objections {
  const { government, now } = it.ledger
  // A freeze can always be lifted.
  const stoppable = it.touches.filter(({ path }) => !path.startsWith('/sys/freezes/'))
  for (const { paths, from, until, stops = ['ordinary'] } of government.all('freezes')) {
    if (now < from || now >= until || !stops.includes(kind)) continue
    const frozen = stoppable.find((touch) => guards(government, paths, touch))
    const name = `freeze passed${route ?? routeTo(paths, stoppable)}`
    if (frozen) yield [name, `${frozen.felt} changes while ${paths.join()} is frozen for ${kind}`]
  }
}

/** No freeze and no veto keeps a person or key in power. */
export function onlyTakesRights({ government, change }: Case): boolean {
  return Object.entries(change.proposal.set).every(([path, content]) => {
    const [, top, folder, name = ''] = path.split('/')
    if (top !== 'sys' || content === null || !('value' in content)) return false
    const { status = 'active', members = [] } = content.value as {
      status?: string
      members?: string[]
    }
    return folder === 'groups'
      ? members.every((member) => government.isIn(member, [name]))
      : status !== 'active'
  })
}

export function* checkConditions(it: Case): Objections {
  const { ledger, change, touches } = it
  const { government, now, changes } = ledger
  const { kind, activate, schedule, dependsOn } = change.proposal
  const has = (word: string): boolean => change.signatures.some((one) => one.word === word)
  if (change.activated || has('withdraw'))
    yield ['closed change activated', 'it was withdrawn or active']
  if (activate === 'manual' && !has('activate'))
    yield ['held change activated', 'nobody asked for it']
  if (now < (schedule?.notBefore ?? 0)) yield ['schedule passed', 'its time has not come']
  if (dependsOn !== undefined) {
    const first = changes.get(dependsOn)
    if (!first?.activated || first.isUndone === true || isRollingOut(first))
      yield ['dependency passed', `not all readers have #${dependsOn}`]
  }
  const replaced = changes.get(change.proposal.replaces ?? 0)
  if (replaced && replaced.isUndone !== true)
    yield ['replacement over its rollout', `#${replaced.proposal.change} is not rolled back`]
  const rejecting = decisions(it, 'reject').map(({ by }) => by)
  for (const rule of rulesOver(government, kind, touches)) {
    const guarded = touches.filter(
      (touch) => isSetting(touch.path) && guards(government, rule.paths, touch),
    )
    const isNew = guarded.length > 0 && !onlyGoesBack(ledger, change)
    const holds = {
      veto: !government.fillsOne(rule.veto, rejecting) || onlyTakesRights(it),
      window: isWindowOpen(rule, now),
      ttl: rule.ttl === undefined || now <= (change.openSince ?? now) + ms(rule.ttl),
      ticket: hasTicket(rule, change),
      check: kind !== 'config' || guarded.length === 0 || passesChecks(it, rule),
      stages: !isNew || hasStages(rule, change) || areFirstValues(it, guarded),
      promotion:
        !isNew ||
        guarded.every((touch) => isExcepted(it, rule, touch) || hasStood(it, rule, touch.path)),
    }
    for (const [name, isMet] of Object.entries(holds)) {
      if (!isMet)
        yield [`${name} passed${routeTo(rule.paths, touches)}`, `rule ${rule.id} forbids it`]
    }
  }
}

/** Histories take place in winter. */
function isWindowOpen({ windows }: Rule, now: number): boolean {
  return (
    windows?.some(({ days, from, to, zone }) => {
      const local = now + Number.parseInt(zone?.winter ?? '0') * ms('1h')
      const day = new Date(local).toUTCString().slice(0, 3).toLowerCase()
      return days.includes(day) && ms(from) <= local % ms('1d') && local % ms('1d') < ms(to)
    }) ?? true
  )
}

function hasTicket({ ticket, kind }: Rule, { proposal }: Change): boolean {
  if (ticket === undefined || (proposal.kind === 'rollback' && kind !== 'rollback')) return true
  return (typeof ticket === 'string' ? [''] : ticket).some((start) =>
    proposal.ticket?.startsWith(start),
  )
}

/** Of the latest results, none fails, and one passes on values that still hold. */
function passesChecks({ government, change }: Case, { checks = [] }: Rule): boolean {
  return checks.every(({ name, by }) => {
    const named = change.signatures.filter((one) => one.name === name)
    const results = by
      .flatMap((service) => named.findLast((one) => one.by === service) ?? [])
      .filter((one) => government.isActive(one))
    return (
      results.every(({ outcome }) => outcome === 'pass') &&
      results.some(({ isOutdated }) => isOutdated !== true)
    )
  })
}

function hasStages(rule: Rule, change: Change): boolean {
  const plans = [rule.stages, ...tiersOf(change).map((tier) => rule.risk?.[tier]?.stages)]
  return plans
    .flatMap((plan): Stages => plan ?? [])
    .every((asked) =>
      change.proposal.stages?.some(
        ({ share = 0, labels, bake }) =>
          isSame(labels, asked.labels) && share <= (asked.share ?? 0) && ms(bake) >= ms(asked.bake),
      ),
    )
}

/** Only one service feels them, and it has never had a value. */
function areFirstValues({ ledger, change }: Case, guarded: readonly Touch[]): boolean {
  const { government, writes } = ledger
  const paths = [...Object.keys(change.proposal.set), ...guarded.map(({ felt }) => felt)]
  return government.all('people').some(({ id, kind, status, scope = [] }) => {
    const others = government
      .all('services')
      .flatMap(({ name, reads }) => (name === id ? [] : reads))
    return (
      kind === 'service' &&
      status === 'active' &&
      paths.every((path) => matches(scope, path) && !matches(others, path)) &&
      ![...writes.keys()].some((path) => matches(scope, path))
    )
  })
}

/** An excepted path must leave the promoted values alone. */
function isExcepted({ ledger }: Case, { promote }: Rule, { path, felt }: Touch): boolean {
  const globs = promote?.except ?? []
  return matches(globs, path) && (matches(globs, felt) || !ledger.writes.get(felt)?.content)
}

function hasStood(
  { ledger, government, written }: Case,
  { promote, bake }: Rule,
  path: string,
): boolean {
  if (promote === undefined || !path.startsWith(promote.to)) return true
  const there = ledger.writes.get(promote.from + path.slice(promote.to.length))
  const content = written[path] ?? null
  if (there === undefined) return content === null
  const areSealed = [content, there.content].every((one) => one !== null && 'sealed' in one)
  const isSettled = !isRollingOut(there.restsOn) && !isUnratified(there.restsOn)
  const isOldEnough = ledger.now >= there.at + ms(promote.stood)
  const isHealthy = (one: Signature): boolean => one.verdict === 'stood' && one.outcome === 'pass'
  const voters = government.all('nodes').filter(({ role }) => role === 'voter')
  if (government.level >= 15 && bake?.reports && there.restsOn)
    if (2 * ledger.signers(there.restsOn, isHealthy).length <= voters.length) return false
  return (areSealed || isSame(content, there.content)) && isSettled && isOldEnough
}

/** It brings back what a rollback has just taken from all readers. */
function undoesRollback({ writes }: Ledger, { proposal }: Change): boolean {
  return (
    proposal.rollback?.plan === 'none' &&
    Object.entries(proposal.set).every(([path, content]) => {
      const { isRollback, previous } = writes.get(path) ?? {}
      const source = previous?.restsOn
      return (
        isRollback === true &&
        isSame(content, previous?.content ?? null) &&
        !(source && hasStagesLeft(source)) &&
        !isUnratified(source)
      )
    })
  )
}

/** All readers have had the old values, so these need neither stages nor a promotion. Below level 16, only a moment ago. */
function onlyGoesBack(ledger: Ledger, change: Change): boolean {
  const { changes, now, government } = ledger
  const target = changes.get(change.proposal.target ?? 0)
  if (government.level >= 16) return target !== undefined || undoesRollback(ledger, change)
  if (target?.activated === undefined) return false
  // The product may bind more rules than the effect demands, and the longest bake time of them counts.
  const rules = target.activated.under.everyRule
  const bakes = [target.proposal.stages?.at(-1)?.bake, ...rules.map(({ bake }) => bake?.for)]
  return isUnratified(target) || bakes.some((bake) => now < (target.bakingSince ?? now) + ms(bake))
}

/** A rollout goes on stage by stage, in its windows, and on the word of most nodes if its rules ask for reports. */
export function* checkWidening(it: Case, stage: number): Objections {
  const { ledger, change, touches } = it
  const { government, now } = ledger
  const isNext = stage > change.stage
  const due = (change.stageBegan ?? now) + ms(change.proposal.stages?.[change.stage]?.bake)
  if (!isRollingOut(change) || stage > change.stage + 1 || (isNext && now < due && !hasCured(it)))
    yield ['stage out of turn', `stage ${stage} is not due`]
  for (const rule of rulesOver(government, 'config', touches)) {
    if (!isWindowOpen(rule, now))
      yield [`window passed${routeTo(rule.paths, touches)}`, `rule ${rule.id} allows no stage now`]
  }
  const { under, rules = [] } = change.activated ?? {}
  if (under?.level !== government.level || !rules.some(({ bake }) => bake?.reports)) return
  const agrees = (one: Signature): boolean =>
    one.stage === change.stage && one.verdict === (isNext ? 'pass' : 'select')
  const voters = government.all('nodes').filter(({ role }) => role === 'voter')
  if (2 * ledger.signers(change, agrees).length <= voters.length && !(isNext && isWaived(it, due)))
    yield ['reports passed', 'most nodes have not agreed']
}

function hasCured({ ledger, government, change }: Case): boolean {
  const voters = government.all('nodes').filter(({ role }) => role === 'voter')
  const cures = ledger.signers(change, (one) => one.stage === change.stage && one.cured === true)
  return government.level >= 16 && 2 * cures.length > voters.length
}

/** Those who signed for this very stage, after its time, would be enough to approve the change. */
function isWaived(it: Case, due: number): boolean {
  const signatures = it.change.signatures.flatMap((one): Signature[] => {
    if (one.word === 'risk') return [one]
    const waives = one.withoutReports === it.change.stage && one.at >= due
    return waives ? [{ ...one, word: 'approve' }] : []
  })
  return [...checkQuorum({ ...it, change: { ...it.change, signatures } }, 'approve')].length === 0
}
