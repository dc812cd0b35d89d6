/** Acts on a wish for a flag: under a switch it asks for one signature, and otherwise it opens a proposal. */
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { useSigner } from '../keys/signer.js'
import { FailureNote } from '../parts/answered.js'
import { onDemand } from '../parts/on-demand.js'
import { linkTo } from '../routes.js'
import { useAttempt } from '../settled.js'
import type { CoveredWish } from './wishes.js'

const ConfirmWish = onDemand(async () => (await import('./confirm-wish.js')).ConfirmWish)

export interface Wishing {
  readonly ask: (wish: string) => void
  readonly isBusy: boolean
  /** The dialog, a failure, or what was signed. */
  readonly outcome: ComponentChildren
}

export function useWish(path: string): Wishing {
  const signer = useSigner()
  const { attempt, isBusy, failure } = useAttempt()
  const [covered, setCovered] = useState<CoveredWish>()
  const [changeId, setChangeId] = useState<string>()
  const ask = (wish: string): void => {
    if (signer === null || isBusy) return
    setChangeId(undefined)
    attempt(async () => {
      const { findCover, findOvertaken, planWish } = await import('./wishes.js')
      const plan = await planWish(path, wish)
      const [approval, overtaken] = await Promise.all([
        findCover(plan, signer.person),
        // A kill switch must work even if the changes cannot be listed.
        findOvertaken(plan).catch(() => []),
      ])
      if (approval === undefined) location.assign(linkTo(['flag'], { path, set: wish }))
      else setCovered({ path, wish, plan, approval, overtaken })
    })
  }
  const close = (signed?: string): void => {
    setCovered(undefined)
    setChangeId(signed)
  }
  const outcome = (
    <>
      {failure !== null && <FailureNote failure={failure} />}
      <p role="status" class="small flag-signed">
        {changeId !== undefined && <a href={linkTo(['changes', changeId])}>Signed and active</a>}
      </p>
      {covered !== undefined && signer !== null && <ConfirmWish {...{ covered, signer, close }} />}
    </>
  )
  return { ask, isBusy, outcome }
}
