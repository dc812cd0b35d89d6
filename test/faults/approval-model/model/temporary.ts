/** A temporary value does not outlast its end, and an end undoes no later write. */
import { checkFreezes } from './conditions.js'
import { rulesOver } from './effect.js'
import { failsSchema } from './emergencies.js'
import { isRollingOut, isUnratified, replacedBy } from './ledger.js'
import type { Case, Change, Ledger, Write } from './ledger.js'
import { checkRecipients } from './seals.js'
import { extendedBy } from './skipping.js'
import { isNamed } from './standing.js'
import { isSame, isSystem, matches, ms, type Objections } from './terms.js'

const lasting = ['/sys/people/*', '/sys/keys/*', '/sys/standing/*', '/sys/nodes/*']

/** Only what can return may be temporary, and nothing that lasts may depend on it. */
export function* begin(it: Case): Objections {
  const { ledger, government, change, written } = it
  const { lasts, kind, plan, dependsOn } = change.proposal
  if (lasts === undefined) {
    if (ledger.changes.get(dependsOn ?? 0)?.proposal.lasts !== undefined)
      yield ['lasting change depends on a temporary one', `#${dependsOn ?? 0}`]
    return
  }
  const paths = Object.keys(written)
  const isFinal = paths.some((path) => matches(lasting, path) || government.isOneWay(path))
  if (isFinal || kind === 'rollback' || plan !== undefined || ms(lasts) > ms('90d'))
    yield ['temporary change cannot end', paths.join()]
  const extended = extendedBy(it)
  if (extended) Object.assign(extended, { isOver: true, hasEnded: true })
}

/** What an end brings back. */
function beneath(change: Change, path: string): Write | undefined {
  const write = replacedBy(change, path)
  const source = write?.restsOn
  const hasLapsed = isUnratified(source) && (source?.isUndone ?? source?.isOverdue) === true
  return source && hasLapsed ? beneath(source, path) : write
}

export function* end(it: Case): Objections {
  const { ledger, government, change, written } = it
  if (change.proposal.lasts === undefined) yield ['end that nobody signed', 'the change lasts']
  else if (change.isOver !== true) yield* checkEarlyEnd(it)
  else {
    for (const objection of checkFreezes(it, 'rollback', ' by an end'))
      if (!government.excuses('an end passes a freeze')) yield objection
  }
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
    if (write.restsOn !== change || !cannotReturn(it, path)) continue
    if (government.excuses('a path refuses its end')) write.mayStay = true
  }
}

function* checkEarlyEnd(it: Case): Objections {
  const { ledger, government, change, touches } = it
  const asking = ledger.signers(change, ({ word }) => word === 'withdraw')
  const { terms } = change.uses ?? {}
  const grants = rulesOver(government, change.proposal.kind, change.activated?.touches ?? touches)
    .map(({ rollback }) => rollback)
    .filter((one) => one !== undefined)
  const mayEnd =
    (terms?.choices !== undefined && asking.some((id) => isNamed(government, terms, id))) ||
    (grants.length > 0 && grants.every(({ by }) => government.fillsOne(by, asking)))
  if (!mayEnd || [...change.writes.keys()].some(isSystem))
    yield ['end before its time', `[${asking.join()}] may not end it`]
  yield* checkFreezes(it, 'rollback', ' by an early end')
}

/** Whether the documents under /sys/ fit together is not the model's business, once others of them have changed. */
function cannotReturn({ ledger, government, change }: Case, path: string): boolean {
  const old = beneath(change, path)?.content ?? null
  const then = change.activated?.under.with(change.proposal.set)
  return (
    government.isOneWay(path) ||
    failsSchema(government, path, old) ||
    [...checkRecipients(government, { [path]: old }, 'restored')].length > 0 ||
    (isSystem(path) && !isSame(then?.documents, government.documents)) ||
    ledger.wasRestored
  )
}

export function* checkEnds(ledger: Ledger): Objections {
  for (const [path, latest] of ledger.writes) {
    const isCovered = isRollingOut(latest.restsOn)
    for (const write of isCovered ? [latest, latest.previous] : [latest]) {
      const change = write?.restsOn
      if (change?.isOver !== true || write?.mayStay === true) continue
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
