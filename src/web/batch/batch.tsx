/** The review of all changes that wait for the person, with one button that approves them. */
import { useState } from 'preact/hooks'
import { partOf } from '../../core/approval/index.js'
import { counted } from '../../base/wording.js'
import { linkedTitle } from '../../domain/promotions/index.js'
import type { Signed } from '../changes/sign-shown.js'
import { useSignatory, useSignatoryText } from '../changes/signatory.js'
import { CannotSign, isStuckBy, Unconfirmed, useObstacles } from '../keys/can-sign.js'
import type { SigningObstacle } from '../keys/obstacles.js'
import { useSigner, type PageSigner } from '../keys/signer.js'
import { Empty, FailureNote, Loading } from '../parts/answered.js'
import { Notice, PageHeader, Panel } from '../parts/layout.js'
import { TitleLink, UserText } from '../parts/user-text.js'
import { useLive } from '../store.js'
import { useSettled } from '../settled.js'
import { ChangeInBatch } from './batch-change.js'
import { loadBatch, type BatchEntry, type LeftOutChange, type LoadedBatch } from './load-batch.js'
import { signBatch } from './sign-batch.js'

export function Batch({ only }: Pick<RoundProps, 'only'>) {
  const signer = useSigner()
  const obstacle = useObstacles()('approve')
  const linked = partOf(only ?? '') ? 'Review all parts' : 'Review both environments'
  const [round, setRound] = useState(0)
  return (
    <div class="batch">
      <PageHeader title={only === undefined ? 'Review all that wait for you' : linked} />
      {signer === null ? (
        <CannotSign obstacle={obstacle} to="see what waits for you" />
      ) : (
        <Round
          key={`${signer.keyId} ${only ?? ''} ${round}`}
          signer={signer}
          only={only}
          again={() => setRound(round + 1)}
        />
      )}
    </div>
  )
}

interface RoundProps {
  readonly signer: PageSigner
  /** Limits the review to this change and those that are linked to it. */
  readonly only: string | undefined
  /** Reads again what waits. */
  readonly again: () => void
}

function Round(props: RoundProps) {
  const answer = useSettled(() => loadBatch(props.signer, props.only), '')
  if (answer.kind === 'waiting') return <Loading text="Verifying the changes …" />
  if (answer.kind === 'failed') return <FailureNote failure={answer.failure} />
  const { entries, leftOut } = answer.value
  return (
    <div class="stack">
      {entries.length + leftOut.length === 0 && (
        <Empty>
          {props.only === undefined ? 'No change needs' : 'These changes do not need'} your
          approval.
        </Empty>
      )}
      {leftOut.length > 0 && <LeftOutList items={leftOut} />}
      {entries.length > 0 && <Review {...props} batch={answer.value} />}
    </div>
  )
}

function LeftOutList({ items }: { readonly items: readonly LeftOutChange[] }) {
  return (
    <Panel title="Not in this review" count={items.length}>
      <ul class="stack" aria-label="Not in this review">
        {items.map(({ changes, why }, at) => (
          <li key={at}>
            {changes.map((change) => (
              <p key={change.changeId}>
                <TitleLink of={change} />
              </p>
            ))}
            <p class="quiet">{why}</p>
          </li>
        ))}
      </ul>
    </Panel>
  )
}

function Review({
  batch: { entries, hasMore },
  signer,
  only,
  again,
}: RoundProps & { readonly batch: LoadedBatch }) {
  // The person came for one change. Only its author says that the other entries belong with it.
  const unnamed = entries.filter(
    (entry) => only !== undefined && entry.every(({ change }) => change.changeId !== only),
  )
  const [unticked, setUnticked] = useState<readonly BatchEntry[]>(unnamed)
  const [results, setResults] = useState<ReadonlyMap<string, Signed>>(new Map())
  const [attempts, setAttempts] = useState(0)
  const [isSending, setSending] = useState(false)
  const logTimeMs = useLive(({ nodeState }) => nodeState?.status.logTimeMs ?? 0)
  const signatory = useSignatory(signer, attempts)
  const signsAs = useSignatoryText({ ...signatory, asserts: [] })
  const obstacleTo = useObstacles()
  const obstacle = obstacleTo('approve')
  const obstacleOf = (entry: BatchEntry): SigningObstacle | null =>
    obstacle === null
      ? (entry.map(({ change }) => obstacleTo('approve', change)).find(Boolean) ?? null)
      : null
  const resultOf = ({ change }: BatchEntry[number]) => results.get(change.changeId)
  const unsignedOf = (entry: BatchEntry): BatchEntry =>
    entry.filter((one) => resultOf(one)?.kind !== 'signed')
  const ticked = entries.filter((entry) => !unticked.includes(entry) && obstacleOf(entry) === null)
  const unsigned = ticked.map(unsignedOf).filter(({ length }) => length > 0)
  const toSign = unsigned.filter((entry) => entry.every((one) => resultOf(one)?.kind !== 'moved'))
  const sign = async (): Promise<void> => {
    setSending(true)
    await signBatch(toSign, {
      signer,
      logTimeMs,
      notAfter: signatory.notAfter,
      onResult: (changeId, result) => setResults((before) => new Map(before).set(changeId, result)),
    })
    setSending(false)
    setAttempts(attempts + 1)
  }
  const toggle = (entry: BatchEntry): void =>
    setUnticked(
      unticked.includes(entry) ? unticked.filter((one) => one !== entry) : [...unticked, entry],
    )
  return (
    <>
      {entries.map((entry, at) => {
        const [first] = entry
        if (first === undefined) return null
        return (
          <article key={at} class="panel batch-entry">
            <h2>
              <label>
                <input
                  type="checkbox"
                  checked={ticked.includes(entry)}
                  disabled={
                    isSending || obstacleOf(entry) !== null || unsignedOf(entry).length === 0
                  }
                  onChange={() => toggle(entry)}
                />
                <UserText of={linkedTitle(entry.map(({ change }) => change))} />
              </label>
            </h2>
            <CannotSign obstacle={obstacleOf(entry)} />
            {entry.map((shown) => (
              <ChangeInBatch
                key={shown.change.changeId}
                shown={shown}
                first={first}
                person={signer.person}
                result={resultOf(shown)}
              />
            ))}
          </article>
        )
      })}
      {/* The button is below the changes, so that nobody reaches it without passing them. */}
      <section class="panel stack batch-sign" aria-label={`Sign as ${signer.person}`}>
        {unnamed.some((entry) => unticked.includes(entry)) && (
          <Notice>These changes do different things. Tick each one that you approve.</Notice>
        )}
        {hasMore && <Notice>More changes wait. They follow in the next review.</Notice>}
        <p role="status">
          {results.size > 0 && `Approved ${ticked.length - unsigned.length} of ${ticked.length}.`}
          {results.size > 0 &&
            !isSending &&
            unsigned.length > 0 &&
            ' See above for why the rest is not signed.'}
        </p>
        {isStuckBy(obstacle, isSending) ? <Unconfirmed /> : <CannotSign obstacle={obstacle} />}
        <p class="buttons">
          {toSign.length > 0 && (
            <button
              type="button"
              class="first"
              disabled={obstacle !== null || isSending}
              onClick={() => void sign()}
            >
              {isSending ? 'Signing …' : `Sign: approve ${toSign.length} of ${entries.length}`}
            </button>
          )}
          {attempts > 0 && !isSending && (
            <button type="button" onClick={again}>
              Review what waits now
            </button>
          )}
        </p>
        <p class="quiet small">
          {signsAs}
          {signer.passkey !== undefined &&
            toSign.length > 0 &&
            ` Your passkey asks ${counted(toSign.flat().length, 'time')}, once for each change.`}
        </p>
      </section>
    </>
  )
}
