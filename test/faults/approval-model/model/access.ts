/** No single person widens anybody's access. Who gains what is found by asking for every reader, before and after. */
import { rulesOver, type Touch } from './effect.js'
import type { Government } from './government.js'
import type { Case } from './ledger.js'
import { checkQuorum } from './quorum.js'
import { isSame, isSystem, ms, type Objections } from './terms.js'
import { findFreedPaths } from './trials.js'

interface Gain {
  readonly what: string
  /** The lists of readers that have kept it from them. */
  readonly lists: readonly string[]
}

/** The holder of a key that does not count reads what a stranger reads. */
function holderOf(government: Government, keyId: string): string | null {
  const key = government.one('keys', keyId)
  return key?.status === 'active' ? key.person : null
}

function* findGains({ ledger, government: before, written }: Case): Iterable<Gain> {
  if (!Object.keys(written).some(isSystem)) return
  const after = before.with(written)
  const paths = [...ledger.paths, ...before.redactedPaths]
  const logins = [undefined, ...after.logins]
  for (const { keyId, person } of [{ keyId: '', person: 'anybody' }, ...after.all('keys')]) {
    for (const path of paths) {
      // A key can pass one list, and a login the other.
      for (const login of logins) {
        const lists = before.listsAgainst(holderOf(before, keyId), path, login)
        if (lists.length === 0 || !after.mayRead(holderOf(after, keyId), path, login)) continue
        const how = login ? ` after a login with ${login.groups.join(' and ')}` : ''
        yield { what: `a key of ${person} can read ${path}${how}`, lists }
      }
    }
  }
  for (const { name, recipient } of after.all('services')) {
    const old = before.one('services', name)?.recipient
    if (recipient !== undefined && old !== undefined && recipient !== old)
      yield { what: `another key opens the secrets of ${name}`, lists: [] }
  }
}

/** What the writes let somebody sign or deploy that they cannot now. */
function* findRights({ ledger, government: before, written }: Case): Iterable<string> {
  const after = before.with(written)
  const added = (old: readonly string[] = [], now: readonly string[] = []): readonly string[] =>
    now.filter((one) => !old.includes(one))
  for (const [path, content] of Object.entries(written)) {
    const [, top, folder, name = ''] = path.split('/')
    if (top === 'deployments' && content !== null) yield `${path} is approved`
    if (top !== 'sys') continue
    if (folder === 'standing' && content !== null) {
      const old = before.one(folder, name)
      const now = after.one(folder, name)
      const isRenewal = old && old.until > ledger.now && isSame(old, { ...now, until: old.until })
      if (!isRenewal) yield `${path} lets one person choose`
    }
    const rightsUnder = (government: Government): readonly string[] | undefined => {
      if (folder === 'groups') return government.one(folder, name)?.members
      if (folder !== 'keys' && folder !== 'people') return []
      if (government.one(folder, name)?.status !== 'active') return []
      if (folder === 'keys') return government.one(folder, name)?.uses
      return ['its status', ...ledger.paths.filter((one) => government.isInScope(name, [one]))]
    }
    for (const right of added(rightsUnder(before), rightsUnder(after)))
      yield `${path} gains ${right}`
  }
}

/** For a write that no new quorum signs. */
export function* checkGivesNothing(it: Case): Objections {
  // The rollback of a policy may remove any safeguard, and undoing.ts demands two people for it.
  const isPolicy = Object.keys(it.written).some((path) => path.startsWith('/sys/policies/'))
  const [right] = [...findRights(it), ...(isPolicy ? [] : findFreedPaths(it))]
  if (right !== undefined) yield ['rollback restores a right', right]
  const [gain] = findGains(it)
  if (gain !== undefined && !it.government.excuses('access goes by the written path'))
    yield ['rollback widens access', gain.what]
}

/** A change that widens access needs the rules of each list that it gets past, and it waits like any weakening. */
export function* checkAccess(it: Case): Objections {
  const { government, touches } = it
  if (!touches.some(({ path }) => isSystem(path))) return
  if (dropsRule(it) || [...findRights(it), ...findFreedPaths(it)].length > 0)
    for (const why of checkDelay(it, touches)) yield ['delay of a weakening passed', why]
  const gains = [...findGains(it)]
  const [gain] = gains
  if (gain === undefined || government.excuses('access goes by the written path')) return
  const passed = [...new Set(gains.flatMap(({ lists }) => lists))]
  const all = [...touches, ...passed.map((path) => ({ path, felt: path }))]
  for (const [, why] of checkQuorum({ ...it, touches: all }, 'approve'))
    yield ['access widened past the rule for readers', `${gain.what}, but ${why}`]
  for (const why of checkDelay(it, all))
    yield ['access widened without the delay', `${gain.what}, but ${why}`]
}

function dropsRule({ government, written }: Case): boolean {
  const kept = government.with(written).everyRule.map(({ id }) => id)
  return government.rules('ordinary').some(({ id, need }) => need && !kept.includes(id))
}

/** A delay begins no earlier than the approval that reached the minimum. */
function* checkDelay(
  { ledger, government, change }: Case,
  touches: readonly Touch[],
): Iterable<string> {
  for (const { id, weakeningDelay } of rulesOver(government, change.proposal.kind, touches)) {
    if (weakeningDelay === undefined) continue
    const early = change.signatures.filter(
      ({ word, at }) => word === 'approve' && at + ms(weakeningDelay) <= ledger.now,
    )
    if (new Set(early.map(({ by }) => by)).size < ledger.minimum.sys)
      yield `rule ${id} gives others ${weakeningDelay} to notice`
  }
}
