/** Saves the receipt of a change byte for byte, for `countersign audit verify`. */
import { shortId } from '../../base/short-id.js'
import { fetchBytes } from '../http.js'
import { FailureNote } from '../parts/answered.js'
import { saveFile } from '../save-file.js'
import { useAttempt, valueIn } from '../settled.js'

export function ReceiptButton({ changeId }: { readonly changeId: string }) {
  const { attempt, failure } = useAttempt()
  // A plain link would save an error response as if it were the receipt.
  const save = async (): Promise<void> => {
    saveFile(
      `${shortId(changeId)}.receipt.json`,
      valueIn(await fetchBytes(`/receipts/${changeId}`)),
    )
  }
  return (
    <>
      <button type="button" class="plain" onClick={() => attempt(save)}>
        Download receipt
      </button>
      {failure !== null && <FailureNote failure={failure} />}
    </>
  )
}
