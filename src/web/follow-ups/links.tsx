/** Leads from a change to the changes that can follow it. */
import {
  featureLevelMax,
  deploymentsPrefix,
  Effect,
  effectiveRules,
  isOpen,
  isSystemPath,
} from '../../core/approval/index.js'
import { readPolicies, requestOfUndoneRollback } from '../../client/api/in-browser.js'
import { findPromotionTargets, isMidRollout } from '../../client/changes/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import { shownState } from '../../domain/changes/index.js'
import { useSigner } from '../keys/signer.js'
import { nodeClient } from '../node-client.js'
import { useRelated, waitingAs } from '../related/use-related.js'
import { linkTo } from '../routes.js'
import { useRefreshed, useSettled, useValuesVersion } from '../settled.js'

export const prefixName = (prefix: string): string => escapeLine(prefix.replace(/^\/|\/$/g, ''))

/** A pipeline promotes deployments, because only it has their artifacts. */
export function Promote({ change }: { readonly change: ChangeView }) {
  const { changeId, end } = change
  const paths = change.paths.filter((path) => !path.startsWith(deploymentsPrefix))
  const isPromotable = shownState(change) === 'ACTIVE' && end === undefined
  const targets = useSettled(
    async () => (isPromotable ? findPromotionTargets(nodeClient, paths) : []),
    [changeId, isPromotable].join(),
  )
  const [only, other] = targets.kind === 'ready' ? targets.value : []
  const to = only !== undefined && other === undefined ? ` to ${prefixName(only)}` : ''
  return only === undefined ? null : <PromoteButton changeId={changeId} to={to} />
}

/** A promotion may have left values out, so the button stays, but is no longer the next step. */
function PromoteButton({ changeId, to }: { readonly changeId: string; readonly to: string }) {
  const isNext = useRelated({ changeId })?.every(({ relation }) => relation !== 'promotion')
  return (
    <a class={isNext ? 'button first' : 'button'} href={linkTo(['promote'], { from: changeId })}>
      Promote{to} …
    </a>
  )
}

/** Offered as long as the values are still those that the rollback has left. */
export function UndoLink({ change }: { readonly change: ChangeView }) {
  const related = useRelated({ changeId: change.changeId })
  const request = useRefreshed(
    () => requestOfUndoneRollback(nodeClient, change),
    useValuesVersion(),
  )
  if (request.kind !== 'ready' || request.value.ops.length === 0) return null
  if (waitingAs('brought-back', related).length > 0) return null
  return (
    <a class="button" href={linkTo(['rollback'], { change: change.changeId, undo: 1 })}>
      Undo the rollback …
    </a>
  )
}

/** These are seldom needed, so they are no buttons. */
export function RareActions({ change }: { readonly change: ChangeView }) {
  const { changeId, kind, paths } = change
  const hasKey = useSigner() !== null
  const isWaiting = hasKey && kind === 'config' && (isOpen(change) || isMidRollout(change))
  const hasRule = useSettled(async () => {
    if (!isWaiting) return false
    const policies = await readPolicies(nodeClient)
    const effect = new Effect(paths, { ...policies, featureLevel: featureLevelMax })
    return effectiveRules(policies, { kind: 'emergency', paths, effect }).length > 0
  }, [change.contentDigest, isWaiting].join())
  const mayHurry = hasRule.kind === 'ready' && hasRule.value
  const related = useRelated({ changeId })
  // Only auditors still get the page of a redacted change.
  const isUnredacted = related?.every((one) => one.relation !== 'redaction' || isOpen(one)) === true
  const mayRedact = hasKey && !isOpen(change) && !paths.some(isSystemPath) && isUnredacted
  if (!mayHurry && !mayRedact) return null
  return (
    <p class="change-rare">
      {mayHurry && <a href={linkTo(['emergency'], { change: changeId })}>Make it an emergency …</a>}
      {mayRedact && <a href={linkTo(['redact'], { change: changeId })}>Redact …</a>}
    </p>
  )
}
