/** The model decides by itself when a standing approval is suspended. Only a renewal, which is a new one, ends that. */
import { pathsOf, standingFolder } from './choices.js'
import type { Approval, Case, Change, Ledger, Signature } from './ledger.js'
import { agreementMs, isSame, type Objections } from './terms.js'

const approvalsIn = ({ changes }: Ledger): readonly Approval[] =>
  [...changes.values()].flatMap(({ grants }) => grants ?? [])

export function suspendAll(ledger: Ledger): void {
  for (const approval of approvalsIn(ledger)) approval.suspended = 'wholly'
}

/** `used` names the standing approval of a use that is rolled back. */
export function suspendOver(ledger: Ledger, paths: readonly string[], used?: string): void {
  for (const approval of approvalsIn(ledger)) {
    if (!pathsOf(approval.terms).some((path) => paths.includes(path))) continue
    const isOwn = used !== undefined && standingFolder + used in approval.signed.proposal.set
    if (isOwn || !ledger.government.excuses('a switch outlasts an incident'))
      approval.suspended ??= 'except for the way back'
  }
}

/** A person suspends by rejecting the active change. At older levels, detectors do so by blaming a change of its paths. */
export function* suspendBy(ledger: Ledger, change: Change, sent: Signature): Objections {
  const { government, now } = ledger
  if (sent.word === 'reject' && change.grants) {
    change.grants.suspended = 'wholly'
    // The product may bind more rules than the effect demands, so a group of any rule passes here.
    const groups = government.everyRule
      .flatMap(({ veto = [], need = [] }) => [...veto, ...need])
      .map(({ group }) => group)
    if (!government.isIn(sent.by, groups)) yield ['suspension by an outsider', sent.by]
  }
  const blames = ({ word, node, action, at }: Signature): boolean =>
    word === 'detect' && node === undefined && action === sent.action && now < at + agreementMs
  if (!blames(sent) || ledger.signers(change, blames).length < 2) return
  change.isBlamed = true
  suspendOver(ledger, [...change.writes.keys()])
}

export function* checkNotSuspended(it: Case, approval: Approval): Objections {
  const { suspended, terms } = approval
  if (suspended === undefined) return
  const mayGoBack = suspended !== 'wholly' && terms.choices !== undefined && goesBack(it, approval)
  if (mayGoBack && it.government.excuses('the way back stays open'))
    it.change.wentBackUnder = approvalsIn(it.ledger).filter((one) => one.suspended)
  else yield ['use while suspended', `it is suspended ${suspended}`]
}

/** Going back twice would go forward again, and so one use would make the next possible. */
function goesBack({ ledger, change, written }: Case, approval: Approval): boolean {
  return (
    change.proposal.lasts === undefined &&
    Object.entries(written).every(([path, content]) => {
      const { isRollback, restsOn, previous } = ledger.writes.get(path) ?? {}
      return (
        isRollback !== true &&
        restsOn?.wentBackUnder?.includes(approval) !== true &&
        (previous?.restsOn?.isBlamed !== true || previous.isRollback === true) &&
        isSame(content, previous?.content)
      )
    })
  )
}
