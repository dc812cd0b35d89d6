/** Writes that no new quorum signs: pre-approved rollbacks, and what detectors do. */
import { checkFreezes } from './conditions.js'
import { rulesOver } from './effect.js'
import type { Government } from './government.js'
import { isRollingOut, isUnratified, replacedBy } from './ledger.js'
import type { Case, Change, Foundation, Ledger, Signature, Write } from './ledger.js'
import { checkQuorum, decisions } from './quorum.js'
import {
  agreementMs,
  isLayout,
  isSame,
  isSetting,
  matches,
  ms,
  type Contents,
  type Deed,
  type Lines,
  type Objections,
} from './terms.js'

/** A rollback writes what was there before or what its plan says, and only over what the change wrote. */
export function* checkRestored({ ledger, change, written }: Case, plan?: Contents): Objections {
  if (change.isUndone === true) yield ['rolled back twice', 'it was undone before']
  for (const [path, content] of Object.entries(written)) {
    const own = change.writes.get(path)
    if (!isSame(content, plan ? plan[path] : (replacedBy(change, path)?.content ?? null)))
      yield ['rollback invents a value', path]
    const latest = ledger.writes.get(path)
    if (isSame(latest?.content, own?.content) || (own && latest?.restsOn?.stepBase === own))
      continue
    const isChosen = isSame(underChoices(change, path, latest)?.content, own?.content)
    const isExcused =
      isChosen &&
      (ledger.government.excuses('a rollback overwrites choices') ||
        ledger.government.excuses('a rollback must overwrite a choice'))
    if (!isExcused) yield ['rollback undoes another change', path]
  }
}

/** A switch stays as it was set, unless the rollback undoes a use of that same switch, that same value, or its base. */
export function* checkSparesChoices({ ledger, government, change, written }: Case): Objections {
  for (const path of Object.keys(written)) {
    const later = ledger.writes.get(path)?.restsOn
    if (!later?.uses?.terms.choices || later.proposal.standing === change.proposal.standing)
      continue
    const own = change.writes.get(path)
    if (isSame(ledger.writes.get(path)?.content, own?.content) || later.stepBase === own) continue
    if (!government.excuses('a rollback overwrites choices'))
      yield ['rollback undoes a switch', path]
  }
}

/** Notes the values that a rollback has left under a choice, so that they do not come back when that is undone. */
export function leaveUnderChoices({ ledger, government, change, written }: Case): void {
  for (const [path, own] of change.writes) {
    const { plan } = change.proposal
    if (plan !== undefined && !(path in plan)) continue
    if (path in written || ledger.writes.get(path)?.restsOn === change) continue
    if (!government.excuses('a rollback overwrites choices')) own.isVoid = true
  }
}

/** Returns the write under the later choices that lie wholly on the paths of the change. */
function underChoices(change: Change, path: string, write: Write | undefined): Write | undefined {
  if (write === change.writes.get(path)) return write
  // The end of a choice is passed over together with that choice.
  const undone = write?.isRollback === true ? write.previous?.restsOn : undefined
  const later = undone?.isOver === true && undone.uses !== undefined ? undone : write?.restsOn
  if (later === change || later?.uses?.terms.choices === undefined) return write
  const isWithin = [...later.writes.keys()].every((one) => change.writes.has(one))
  return isWithin ? underChoices(change, path, later.writes.get(path)?.previous) : write
}

function detectorsFor({ ledger, change }: Case, action?: string, node?: string): readonly string[] {
  if (ledger.government.one('cluster', 'automation') === 'off') return []
  const agrees = (one: Signature): boolean => one.action === action && one.node === node
  return ledger.signers(change, (one) => agrees(one) && ledger.now <= one.at + agreementMs)
}

/** The approvers must have granted the rollback, and the rules of this moment must still do so. */
export function* checkGrant(it: Case): Objections {
  const { ledger, change, touches } = it
  const { government, now } = ledger
  const { plan, rollback } = change.proposal
  const then = change.activated?.under ?? government
  const isOver =
    rollback?.until !== undefined && now >= (change.bakingSince ?? now) + ms(rollback.until)
  const isRotation = change.proposal.stages !== undefined && rollback?.until === '1s'
  if (rollback?.plan === 'none' || isOver || (isRotation && !isRollingOut(change)))
    yield ['rollback not signed', 'the proposal rules it out']
  const isSameLevel = !government.keepsTermsOf(then)
  const asSigned = isSameLevel ? [...checkGrantBy(then, it)] : []
  yield* asSigned
  if (asSigned.length === 0) {
    for (const [, why] of checkGrantBy(government, it)) yield ['rollback no longer granted', why]
  }
  yield* checkFreezes(it, 'rollback', plan ? ' by a rollback plan' : ' by a granted rollback')
  if (plan === undefined) return
  // The values of a plan are new, so they are an ordinary change as well.
  const fresh = touches.filter(
    ({ path }) => !isSame(plan[path], replacedBy(change, path)?.content ?? null),
  )
  yield* checkFreezes({ ...it, touches: fresh }, 'ordinary', ' by a rollback plan')
  for (const [, why] of isSameLevel ? checkQuorum({ ...it, government: then }, 'approve') : [])
    yield ['quorum passed by a rollback plan', why]
}

/** Anybody who approves the replacement of a running rollout asks for its rollback. */
function replacers(it: Case): readonly string[] {
  if (!isRollingOut(it.change)) return []
  return [...it.ledger.changes.values()]
    .filter(({ proposal }) => proposal.replaces === it.change.proposal.change)
    .flatMap((change) => decisions({ ...it, change }, 'approve').map(({ by }) => by))
    .filter(() => it.government.excuses('a replacement asks for a rollback'))
}

function* checkGrantBy(source: Government, it: Case): Objections {
  const { ledger, change, touches } = it
  const { government, now } = ledger
  const people = ledger.signers(change, ({ word }) => word === 'rollback')
  const asking = [...new Set([...people, ...replacers(it), ...detectorsFor(it, 'rollback')])]
  const isPolicy = touches.some(({ path }) => path.startsWith('/sys/policies/'))
  const { under = government } = change.activated ?? {}
  if (isPolicy && asking.length < 2 && !under.excuses('one person rolls back a policy'))
    yield ['policy rolled back by one person', asking.join()]
  for (const path of new Set(touches.map((touch) => touch.path))) {
    const ofPath = touches.filter((touch) => touch.path === path)
    const rules = rulesOver(source, change.proposal.kind, ofPath)
    const own = rules.filter(({ paths }) => matches(paths, path))
    const against = rules.find(
      ({ rollback }) => rollback && !government.fillsOne(rollback.by, asking),
    )
    // Where the rules name no time, the signed last stage gives it, but not for the values of a plan.
    const { stages, plan } = change.proposal
    const signed = plan || own.some(({ bake }) => bake) ? undefined : stages?.at(-1)?.bake
    // A rule also names a time by the last stage that it requires, at any tier.
    const tiers = stages ? own.flatMap((rule) => [rule, ...Object.values(rule.risk ?? {})]) : []
    const required = tiers.map((tier) => ms(tier.stages?.at(-1)?.bake))
    const bakeMs = Math.max(ms(signed), ...required, ...rules.map(({ bake }) => ms(bake?.for)))
    if (!own.some(({ rollback }) => rollback))
      yield ['rollback granted by the rule of another path', `no rule grants one for ${path}`]
    else if (against)
      yield ['rollback by the wrong people', `rule ${against.id} grants none to [${asking.join()}]`]
    else if (!isRollingOut(change) && now >= (change.bakingSince ?? now) + bakeMs) {
      yield [
        `rollback time stretched by ${stages ? 'a stage' : 'another path'}`,
        `the rules of ${path} give ${bakeMs / 60_000} minutes`,
      ]
    }
  }
}

/** No rollback without a new quorum takes a value from under a change that was signed on top of it. */
export function* checkDependents({ ledger, government, change, written }: Case): Objections {
  const isTaken = (one: Foundation): boolean =>
    'path' in one
      ? one.path in written && one.write?.restsOn === change
      : one.change === change.proposal.change
  const isNoSetting = (one: Foundation): boolean =>
    !('path' in one ? [one.path] : Object.keys(written)).some(isSetting)
  for (const other of ledger.changes.values()) {
    const taken = other.foundations.filter(isTaken)
    if (!other.activated || other.isUndone === true || taken.length === 0) continue
    const { under, approvers } = other.activated
    const isEmergency = other.proposal.kind === 'emergency'
    const isLight = isEmergency ? isUnratified(other) : approvers < 2
    const mustEnd = isRollingOut(change) || isUnratified(change)
    const isExcused =
      under.excuses('a rollback ignores dependent changes') ||
      (isLight && government.excuses('two people cannot block a rollback')) ||
      (isEmergency && mustEnd && government.excuses('an emergency builds on what may end')) ||
      (taken.every(isNoSetting) && government.excuses('a deployment can always be revoked'))
    if (!isExcused)
      yield ['rollback under a dependent change', `#${other.proposal.change} needs it`]
  }
}

/** The reports of a service cannot undo a change that mostly concerns others. */
export function* checkReporter({ government, change }: Case): Objections {
  const { by = '', healthy = [] } = change.signatures.at(-1)?.report ?? {}
  const { scope } = government.one('people', by) ?? {}
  if (scope === undefined) return
  const ofOthers = [
    ...government.all('services').flatMap(({ name, reads }) => (name === by ? [] : reads)),
    // The replicas of a key without a scope read everything.
    ...healthy.flatMap((id) => (government.one('people', id)?.status === 'active' ? '/**' : [])),
  ]
  const paths = [...change.writes.keys()]
  const own = paths.filter((path) => matches(scope, path))
  const foreign = paths.filter(
    (path) => !own.includes(path) && !isLayout(path) && matches(ofOthers, path),
  )
  if (foreign.length > own.length)
    yield [
      'report undoes a change of others',
      `${by} reads ${own.length} of its paths, and others ${foreign.length}`,
    ]
}

/** A rollout reaches no further readers at the moment at which its approved rollback is due. */
export function* checkOrder({ changes, government }: Ledger, deeds: readonly Deed[]): Objections {
  const [first, second] = deeds
  if (first?.what !== 'widen' || second?.what !== 'activate') return
  if (changes.get(second.change)?.proposal.target !== first.change) return
  if (!government.excuses('a stage comes before its rollback'))
    yield ['stage before its rollback', `#${second.change} was due`]
}

export function* checkDetectorsFreeze(it: Case): Objections {
  const rules = it.government.everyRule.filter(({ rollback }) => rollback?.freeze !== undefined)
  const allowed = rules.flatMap(({ paths }) => paths)
  if (detectorsFor(it, 'freeze').length < 2)
    yield ['detectors overreach', 'no two of them ask for a freeze']
  for (const [path, content] of Object.entries(it.written)) {
    const isFreeze = path.startsWith('/sys/freezes/') && content !== null && 'value' in content
    const globs = isFreeze ? (content.value as { paths: string[] }).paths : undefined
    if (globs?.every((glob) => allowed.includes(glob)) !== true)
      yield ['detectors overreach', `no rule lets them write ${path}`]
  }
}

export function* checkAutopilot(it: Case): Objections {
  const { government, change, written } = it
  const { action, node } = change.signatures.at(-1) ?? {}
  const autopilot = government.one('cluster', 'autopilot') as { by: Lines } | undefined
  if (!government.fillsOne(autopilot?.by, detectorsFor(it, action, node)))
    yield ['autopilot overreaches', 'too few detectors agree']
  for (const path of Object.keys(written)) {
    if (!matches(['/sys/cluster/isolated', '/sys/nodes/*'], path))
      yield ['autopilot overreaches', `it writes ${path}`]
  }
}
