/** Shows what a toggle or step would write under a switch, and signs it. */
import { useLayoutEffect, useRef } from 'preact/hooks'
import { flagKeyOf, readRuled } from '../../domain/flags/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import { valueIn } from '../../domain/differences/index.js'
import { Differences } from '../changes/differences.js'
import { CannotSign, isStuckBy, Unconfirmed, useObstacles } from '../keys/can-sign.js'
import type { PageSigner } from '../keys/signer.js'
import { FailureNote } from '../parts/answered.js'
import { Notice, submitTo } from '../parts/layout.js'
import { TitleLink } from '../parts/user-text.js'
import { linkTo } from '../routes.js'
import { useAttempt } from '../settled.js'
import { signUse } from '../standing/sign-use.js'
import { requestOfPlan, wishText, type CoveredWish } from './wishes.js'

export function ConfirmWish({
  covered: { path, wish, plan, approval, overtaken },
  signer,
  close,
}: {
  readonly covered: CoveredWish
  readonly signer: PageSigner
  /** Gets the id of the change, if one was signed. */
  readonly close: (changeId?: string) => void
}) {
  const dialog = useRef<HTMLDialogElement>(null)
  const signed = useRef<string | undefined>(undefined)
  const obstacle = useObstacles()('propose')
  const { attempt, isBusy, failure } = useAttempt()
  useLayoutEffect(() => dialog.current?.showModal(), [])
  const { entry, value } = plan
  const { lasts, stages } = approval.document
  const hadRules = (readRuled(plan.path, valueIn(entry?.content))?.rules.length ?? 0) > 0
  const isStuck = isStuckBy(obstacle, isBusy)
  const sign = async (): Promise<void> => {
    const seen = new Map(entry === undefined ? [] : [[plan.path, entry]])
    signed.current = (
      await signUse({ approval, request: requestOfPlan(plan), seen, signer })
    ).changeId
    dialog.current?.close()
  }
  const difference = {
    path: plan.path,
    modRevision: entry?.modRevision ?? 0,
    ...(entry && { before: entry.content }),
    after: { kind: 'value', value } as const,
  }
  return (
    <dialog
      ref={dialog}
      class="flag-confirm"
      aria-labelledby="flag-question"
      // Closing the dialog would not stop a signature that is being sent.
      onCancel={(event) => isBusy && !isStuck && event.preventDefault()}
      onClose={() => close(signed.current)}
    >
      <form onSubmit={submitTo(() => !isBusy && attempt(sign))}>
        <h2 id="flag-question">{wishText(wish, escapeLine(flagKeyOf(path)))}?</h2>
        <Differences diff={[difference]} findings={[]} />
        {wish === 'off' && hadRules && (
          <p>Its rules are kept, and apply again when it is turned back on.</p>
        )}
        <p>
          The switch <strong>{escapeLine(approval.name)}</strong> lets you do this alone.{' '}
          {stages === 'none' ? 'It takes effect when you sign.' : 'Its stages begin when you sign.'}
          {lasts !== undefined && ` It ends by itself after ${escapeLine(lasts)}.`}
        </p>
        {entry?.rollout !== undefined && stages === 'none' && (
          <Notice tone="warn">
            Setting a value that not all replicas have yet pauses its rollout, unless that creates
            the flag.
          </Notice>
        )}
        {overtaken.map((change) => (
          <Notice key={change.changeId} tone="warn">
            The waiting change <TitleLink of={change} /> then goes stale, and must be proposed and
            approved again.
          </Notice>
        ))}
        {isStuck ? <Unconfirmed /> : <CannotSign obstacle={obstacle} />}
        {failure !== null && (
          <>
            <FailureNote failure={failure} />
            <a href={linkTo(['flag'], { path, set: wish })}>Propose it for approval instead</a>
          </>
        )}
        <p class="buttons">
          <button type="submit" class="first" disabled={obstacle !== null} aria-busy={isBusy}>
            {isBusy ? 'Signing …' : 'Sign and apply'}
          </button>
          <button
            type="button"
            autofocus
            disabled={isBusy && !isStuck}
            onClick={() => dialog.current?.close()}
          >
            Cancel
          </button>
        </p>
      </form>
    </dialog>
  )
}
