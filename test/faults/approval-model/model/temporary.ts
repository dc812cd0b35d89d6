/** A temporary value does not outlast its end, and an end undoes no later write. */
import { spellsOut } from './choices.js'
import { checkFreezes } from './conditions.js'
import { rulesOver } from './effect.js'
import { failsSchema } from './emergencies.js'
import { beneath, isRollingOut } from './ledger.js'
import type { Case, Change, Ledger } from './ledger.js'
import { checkRecipients } from './seals.js'
import { isNamed } from './standing.js'
import { isSame, isSystem, matches, ms, type Objections } from './terms.js'

const lasting = ['/sys/people/*', '/sys/keys/*', '/sys/standing/*', '/sys/nodes/*']

/** Only what can return may be temporary, and nothing that lasts may depend on it. */
export function* begin(it: Case): Objections {
  const { ledger, government, change, written } = it
  const { lasts, kind, plan, dependsOn } = change.proposal
  if (lasts === undefined) {
    const first = ledger.changes.get(dependsOn ?? 0)
    const mayEnd = first?.proposal.lasts !== undefined && first.kept === undefined
    if (
      mayEnd &&
      !(kind === 'emergency' && government.excuses('an emergency builds on what may end'))
    )
      yield ['lasting change depends on a temporary one', `#${dependsOn ?? 0}`]
    return
  }
  const paths = Object.keys(written)
  const isFinal = paths.some((path) => matches(lasting, path) || government.isOneWay(path))
  if (isFinal || kind === 'rollback' || plan !== undefined || ms(lasts) > ms('90d'))
    yield ['temporary change cannot end', paths.join()]
  if (change.extended) yield* extend(it, change.extended)
}

/** An extension may be shorter than the time that was left, so it needs the same authority. */
function* extend({ ledger, change: { proposal }, written }: Case, old: Change): Objections {
  const held = [...ledger.writes].filter(([, { restsOn }]) => restsOn === old)
  if (!isSame(Object.fromEntries(held.map(([path, { content }]) => [path, content])), written))
    yield ['extension with other values', `#${old.proposal.change} has not set them`]
  if (
    proposal.kind !== old.proposal.kind ||
    ![undefined, old.proposal.standing].includes(proposal.standing)
  )
    yield ['extension by another authority', `#${old.proposal.change} is cut short`]
  Object.assign(old, { isOver: true, hasEnded: true })
}

export function* end(it: Case): Objections {
  const { ledger, government, change, written } = it
  if (change.proposal.lasts === undefined) yield ['end that nobody signed', 'the change lasts']
  else if (change.isOver !== true) yield* checkEarlyEnd(it)
  else {
    for (const objection of checkFreezes(it, 'rollback', ' by an end'))
      if (!government.excuses('an end passes a freeze')) yield objection
  }
  // Only a replaced identity keeps a temporary value. A service that is gone does not.
  if (government.one('services', 'vault') !== undefined)
    yield* checkRecipients(government, written, 'restored')
  for (const [path, content] of Object.entries(written)) {
    const earlier = beneath(change, path)
    if (ledger.writes.get(path)?.restsOn !== change) yield ['end undoes a later write', path]
    if (!isSame(content, earlier?.content ?? null)) yield ['end invents a value', path]
    ledger.write(path, content, earlier?.restsOn).isRollback = true
    change.isUndone = true
  }
  Object.assign(change, { isOver: true, hasEnded: true })
  for (const [path, write] of ledger.writes) {
    if (write.restsOn !== change) continue
    const earlier = beneath(change, path)
    // Nothing need be written to bring back the absence of a value.
    if (!write.content && !earlier?.content) write.restsOn = earlier?.restsOn
    else if (cannotReturn(it, path) && government.excuses('a path refuses its end'))
      change.kept = [...(change.kept ?? []), path]
  }
}

function* checkEarlyEnd(it: Case): Objections {
  const { ledger, government, change, touches } = it
  const asking = ledger.signers(change, ({ word }) => word === 'withdraw')
  const terms = government.one('standing', change.proposal.standing ?? '')
  const grants = rulesOver(government, change.proposal.kind, change.activated?.touches ?? touches)
    .map(({ rollback }) => rollback)
    .filter((one) => one !== undefined)
  const mayEnd =
    (terms?.choices !== undefined &&
      spellsOut(terms, change.proposal.set) &&
      asking.some((id) => isNamed(government, terms, id))) ||
    (grants.length > 0 && grants.every(({ by }) => government.fillsOne(by, asking)))
  if (!mayEnd || [...change.writes.keys()].some(isSystem))
    yield ['end before its time', `[${asking.join()}] may not end it`]
  yield* checkFreezes(it, 'rollback', ' by an early end')
}

/** Whether the documents under /sys/ fit together is not the model's business, once others of them have changed. */
function cannotReturn({ government, change }: Case, path: string): boolean {
  const old = beneath(change, path)?.content ?? null
  const then = change.activated?.under.with(change.proposal.set)
  return (
    government.isOneWay(path) ||
    failsSchema(government, path, old) ||
    [...checkRecipients(government, { [path]: old }, 'restored')].length > 0 ||
    (isSystem(path) && !isSame(then?.documents, government.documents)) ||
    change.isFromBeforeRestore === true
  )
}

export function* checkEnds(ledger: Ledger): Objections {
  for (const [path, latest] of ledger.writes) {
    const isCovered = isRollingOut(latest.restsOn)
    for (const write of isCovered ? [latest, latest.previous] : [latest]) {
      const change = write?.restsOn
      if (change?.isOver !== true || change.kept?.includes(path) === true) continue
      if (!write?.content && !beneath(change, path)?.content) continue
      if (change.hasEnded !== true && mayWait(ledger, change)) continue
      if (write !== latest && ledger.government.excuses('a rollout keeps an ended value')) continue
      yield ['temporary value outlasts its end', `${path} rests on #${change.proposal.change}`]
    }
  }
}

/** One entry writes a path only once, so an end can have to wait for the next tick. */
function mayWait({ writes, now }: Ledger, change: Change): boolean {
  return [...change.writes.keys()].some((path) => writes.get(path)?.at === now)
}
