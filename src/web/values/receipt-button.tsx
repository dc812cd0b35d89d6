/** Saves the receipt of a change byte for byte, for `countersign audit verify`. */
import { useState } from 'preact/hooks'
import { shortId } from '../../base/short-id.js'
import { fetchBytes, type Failure } from '../http.js'
import { FailureNote } from '../parts/answered.js'
import { saveFile } from '../save-file.js'

export function ReceiptButton({ changeId }: { readonly changeId: string }) {
  const [failure, setFailure] = useState<Failure | null>(null)
  // A plain link would save an error response as if it were the receipt.
  const save = async (): Promise<void> => {
    const answer = await fetchBytes(`/receipts/${changeId}`)
    setFailure(answer.kind === 'failed' ? answer.failure : null)
    if (answer.kind === 'ready') saveFile(`${shortId(changeId)}.receipt.json`, answer.value)
  }
  return (
    <>
      <button type="button" class="plain" onClick={() => void save()}>
        Download receipt
      </button>
      {failure !== null && <FailureNote failure={failure} />}
    </>
  )
}
