/** Opens the confirmation of an action on a change from a list, without leaving that list. */
import { useState } from 'preact/hooks'
import type { ChangeAction } from '../../domain/changes/index.js'
import { Confirm } from '../changes/confirm.js'
import { verifiedDiffs } from '../changes/old-values.js'
import { readOpened, type OpenedChange } from '../changes/open-answer.js'
import { useSigner } from '../keys/signer.js'
import { FailureNote } from '../parts/answered.js'
import { linkTo } from '../routes.js'
import { useAttempt, valueIn } from '../settled.js'

export function ActionButton({
  changeId,
  action,
  label,
}: {
  readonly changeId: string
  readonly action: ChangeAction
  readonly label: string
}) {
  const signer = useSigner()
  const { attempt, isBusy, failure } = useAttempt()
  const [shown, setShown] = useState<OpenedChange | null>(null)
  const [outcome, setOutcome] = useState<string | null>(null)
  if (signer === null) return null
  if (outcome !== null) return <p role="status">{outcome}</p>
  const open = async (): Promise<void> => {
    const found = valueIn(
      await readOpened({ changeId, clusterId: signer.clusterId }, signer.person),
    )
    setShown({ ...found, ...(await verifiedDiffs(found)) })
  }
  return (
    <>
      <button type="button" aria-busy={isBusy} onClick={() => attempt(open)}>
        {label}
      </button>
      {failure !== null && <FailureNote failure={failure} />}
      {shown !== null && (
        <Confirm
          action={action}
          shown={shown}
          latest={shown}
          signer={signer}
          comment=""
          close={(text) => {
            setShown(null)
            setOutcome(text)
          }}
          onReview={() => location.assign(linkTo(['changes', changeId]))}
        />
      )}
    </>
  )
}
