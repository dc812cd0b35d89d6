/**
 * Leads from a linked change or a part to the review of all that belong with it, so that a person approves once. As in
 * the terminal, an approval covers another change only if their signed bytes show the same edits.
 */
import type { ComponentChildren } from 'preact'
import { useEffect, useMemo, useState } from 'preact/hooks'
import { deploymentsPrefix, isOpen, partOf } from '../../core/approval/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import { groupLinked, linkedPlace } from '../../domain/promotions/index.js'
import { planBatch } from '../../domain/review/index.js'
import type { WaitingAnswer, WaitingRow } from '../../server/api/status-port/index.js'
import { readOpened, type OpenedChange } from '../changes/open-answer.js'
import { waitingShownMax } from '../find/waiting.js'
import { readRoute } from '../node-client.js'
import { linkTo, routeWith } from '../routes.js'
import { valueIn } from '../settled.js'

interface Linked {
  /** The other changes that wait for the person's approval, and whose ids claim that they belong with it. */
  readonly claimed: readonly WaitingRow[]
  /** True if a review can offer it together with them. */
  readonly isOffered: boolean
  /** True if it is proven to make the same edits as one of them. */
  readonly isCovering: boolean
}

const alone: Linked = { claimed: [], isOffered: false, isCovering: false }

interface LinkedReview {
  /** Opens the review of all changes that the approval covers, or calls `approveAlone` if it covers no other. */
  readonly approve: (approveAlone: () => void) => Promise<void>
  /** The other ways to approve. `approveAlone` is undefined if the person cannot approve this change. */
  readonly buttons: (approveAlone: (() => void) | undefined) => ComponentChildren
}

export function useLinkedReview(shown: OpenedChange, person: string | undefined): LinkedReview {
  const { change, opened } = shown
  const review = linkTo(['review'], { change: change.changeId })
  const finding = useMemo(
    // Without an answer, the change can still be approved by itself.
    () => findLinked(shown, person).catch(() => alone),
    [opened.contentDigest, change.decisions.length, person],
  )
  const [found, setFound] = useState<{ readonly by: Promise<Linked>; readonly linked: Linked }>()
  useEffect(() => {
    let isWanted = true
    void finding.then((linked) => {
      if (isWanted) setFound({ by: finding, linked })
    })
    return () => {
      isWanted = false
    }
  }, [finding])
  const { claimed, isOffered, isCovering } = found?.by === finding ? found.linked : alone
  return {
    async approve(approveAlone) {
      if ((await finding).isCovering) location.assign(review)
      else approveAlone()
    },
    buttons(approveAlone) {
      if (approveAlone === undefined) {
        return claimed.map((row) => (
          <a key={row.changeId} class="button" href={linkTo(['changes', row.changeId])}>
            Review{' '}
            {partOf(row.changeId)
              ? `part ${partOf(row.changeId)?.number}`
              : escapeLine(linkedPlace(row))}
          </a>
        ))
      }
      if (isCovering) {
        return (
          <button type="button" onClick={approveAlone}>
            Approve only {escapeLine(linkedPlace(change))}
          </button>
        )
      }
      return (
        isOffered && (
          <a class="button" href={review}>
            Review all {claimed.length + 1} {partOf(change.changeId) ? 'parts' : 'linked changes'}
          </a>
        )
      )
    },
  }
}

async function findLinked(shown: OpenedChange, person: string | undefined): Promise<Linked> {
  const { change, opened } = shown
  const isDeployment = change.paths.some((path) => path.startsWith(deploymentsPrefix))
  if (person === undefined || !(isOpen(change) || isDeployment)) return alone
  const route = routeWith('/waiting', { person, limit: waitingShownMax })
  const others = (await readRoute<WaitingAnswer>(route)).own.changes.filter(
    ({ changeId, needs }) => needs === 'approval' && changeId !== change.changeId,
  )
  const [group = []] = groupLinked<Pick<WaitingRow, 'changeId' | 'author'>>([change, ...others])
  const claimed = others.filter((row) => group.includes(row))
  if (claimed.length === 0) return alone
  const { clusterId } = opened.body
  const found = [shown]
  for (const { changeId } of claimed)
    found.push(valueIn(await readOpened({ changeId, clusterId }, person)))
  const own = planBatch(found, person, change.changeId).groups.find((one) => one.includes(shown))
  return { claimed, isOffered: own !== undefined, isCovering: own !== undefined && own.length > 1 }
}
