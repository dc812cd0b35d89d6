/** The authority that each deed needs, and what it leaves in the ledger. */
import { checkConditions, checkFreezes, checkWidening, onlyTakesRights } from './conditions.js'
import { rulesOver } from './effect.js'
import { isRollingOut, isUnratified, replacedBy, type Case, type Ledger } from './ledger.js'
import { checkAuthor, checkPermission, checkQuorum } from './quorum.js'
import { isSame, matches, type Contents, type Deed, type Objections } from './terms.js'
import * as undoing from './undoing.js'

export function* carryOut(it: Case, { what, stage = 0 }: Deed): Objections {
  const { ledger, change, written } = it
  const { plan } = change.proposal
  if (what === 'activate') yield* activate(it)
  else if (what === 'widen') {
    yield* checkWidening(it, stage)
    yield* checkFreezes(it, 'ordinary')
    if (stage > change.stage) Object.assign(change, { stage, stageBegan: ledger.now })
  } else if (what === 'roll back') {
    yield* undoing.checkGrant(it)
    if (plan === undefined) yield* undoing.checkRevival(it)
    yield* undo(it, plan)
  } else if (what === 'lapse') {
    // It needs nobody's signature, and no freeze stops it.
    if (!isUnratified(change)) yield ['rollback that nobody asked for', 'no review is open']
    yield* undo(it)
  } else if (what === 'ratify') {
    yield* checkQuorum({ ...it, touches: change.activated?.touches ?? [] }, 'ratify')
    change.isRatified = true
  } else if (what === 'alarm') {
    yield* undoing.checkAlarm(it)
    change.isOverdue = true
  } else {
    yield* what === 'freeze' ? undoing.checkDetectorsFreeze(it) : undoing.checkAutopilot(it)
    for (const [path, content] of Object.entries(written)) ledger.write(path, content, undefined)
  }
}

function* activate(it: Case): Objections {
  const { ledger, government, change, written, touches } = it
  const { kind, set, target } = change.proposal
  if (!isSame(written, set)) yield ['write that nobody signed', JSON.stringify(written)]
  yield* checkAuthor(government, change.proposal, touches)
  yield* checkPermission(it)
  yield* checkQuorum(it, 'approve')
  yield* checkConditions(it)
  const frozenAs = kind === 'rollback' || kind === 'emergency' ? kind : 'ordinary'
  if (!onlyTakesRights(it)) yield* checkFreezes(it, frozenAs)
  change.activated = { under: government, rules: rulesOver(government, kind, touches), touches }
  change.stageBegan = ledger.now
  const undone = ledger.changes.get(target ?? 0)
  if (undone) {
    yield* undoing.checkRevival({ ...it, change: undone })
    yield* undoing.checkRestored({ ...it, change: undone })
    undone.isUndone = true
  }
  for (const [path, content] of Object.entries(written)) {
    const restsOn = undone ? replacedBy(undone, path)?.restsOn : change
    const write = ledger.write(path, content, restsOn)
    write.isRollback = undone !== undefined
    change.writes.set(path, write)
  }
}

function* undo(it: Case, plan?: Contents): Objections {
  yield* undoing.checkRestored(it, plan)
  it.change.isUndone = true
  for (const [path, content] of Object.entries(it.written)) {
    const restsOn = plan ? it.change : replacedBy(it.change, path)?.restsOn
    it.ledger.write(path, content, restsOn).isRollback = true
  }
}

/** A restore needs the minimum for /sys/. It replaces the nodes, and may end the rollouts that are under way. */
export function* restore(ledger: Ledger, all: Contents, signers: readonly string[]): Objections {
  const { government } = ledger
  const active = signers.filter((id) => government.one('people', id)?.status === 'active')
  if (active.length < ledger.minimum.sys) yield ['restore overreaches', 'too few have signed it']
  ledger.wasRestored = true
  const left = new Map(Object.entries(all))
  for (const change of [...ledger.changes.values()].filter(isRollingOut)) {
    const own = [...left].filter(([path]) => ledger.writes.get(path)?.restsOn === change)
    const it = { ledger, government, change, written: Object.fromEntries(own), touches: [] }
    if (own.length > 0) yield* undo(it, change.proposal.plan)
    for (const [path] of own) left.delete(path)
  }
  for (const [path, content] of left) {
    if (!matches(['/sys/nodes/*', '/sys/cluster/*'], path)) yield ['restore overreaches', path]
    ledger.write(path, content, undefined)
  }
}
